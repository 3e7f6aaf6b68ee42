#pragma once

#include "node/alarms.h"
#include "storage/settings.h"
#include "storage/state_store.h"
#include "util/clock.h"

namespace clustd::node {

/// What people said of this machine and of the cluster, and what its own failures have taught, as
/// it is kept over restarts. Thread: the cluster thread.
class KeptSettings : public QObject
{
    Q_OBJECT
public:
    /// Reads them; what cannot be read is an alarm of @p machine, and the defaults hold.
    /// @param store, alarms, clock outlive this
    KeptSettings(
        storage::StateStore &store, Alarms &alarms, const Clock &clock, const QString &machine);

    /// If the wall clock has been stepped, all expiry times have been shifted by the same amount.
    [[nodiscard]] const storage::Settings &now() const
    {
        adjustForClockStep();
        return m_settings;
    }
    [[nodiscard]] bool isInMaintenance() const
    {
        return now().maintenance.holds(QDateTime::currentDateTimeUtc());
    }
    [[nodiscard]] bool isPaused() const
    {
        return now().pause.holds(QDateTime::currentDateTimeUtc());
    }

    /// Calls @p change with the settings, and stores what it makes of them.
    template <typename Change> void change(Change change)
    {
        adjustForClockStep();
        change(m_settings);
        save();
        Q_EMIT changed();
    }

Q_SIGNALS:
    void changed();

private:
    void save() const;
    void adjustForClockStep() const;
    [[nodiscard]] qint64 wallClockOffsetMs() const;

    storage::StateStore &m_store;
    const Clock &m_clock;
    mutable storage::Settings m_settings;
    mutable qint64 m_wallClockOffsetMs; ///< Wall clock minus cluster clock, at the last adjustment.
    bool m_isUnsaved = false; ///< The last write failed
};

} // namespace clustd::node
