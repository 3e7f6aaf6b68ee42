#pragma once

#include "node/alarms.h"
#include "storage/settings.h"
#include "storage/state_store.h"
#include "util/clock.h"

namespace clustd::node {

/// The run-time settings that survive restarts: maintenance, the cluster's pause, and the record of
/// this machine's failures. Thread: the cluster thread.
class KeptSettings : public QObject
{
    Q_OBJECT
public:
    /// Loads the settings. If they are unreadable, it raises an alarm for @p machine and uses the
    /// defaults. @p store, @p alarms and @p clock must outlive this object.
    KeptSettings(
        storage::StateStore &store, Alarms &alarms, const Clock &clock, const QString &machine);

    /// Returns the current settings. If the wall clock has been stepped, it first shifts all expiry
    /// times by the same amount.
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

    /// Calls @p change to modify the settings, then stores them and emits changed().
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
    bool m_isUnsaved = false; ///< True if the last write failed.
};

} // namespace clustd::node
