#pragma once

#include "config/config.h"
#include "node/state/alarms.h"
#include "storage/settings.h"
#include "storage/state_store.h"
#include "util/clock.h"

#include <functional>
#include <vector>

namespace clustd::node {

/// The run-time settings that survive restarts: maintenance, the cluster's pause, and the record of
/// this machine's failures. Thread: the cluster thread.
class PersistentSettings : public QObject
{
    Q_OBJECT
public:
    /// Loads the stored settings. If they are unreadable, the constructor raises an alarm and uses
    /// the defaults. The store, the alarms and the clock must outlive this object.
    PersistentSettings(
        storage::StateStore &store, Alarms &alarms, const Clock &clock, const QString &machine);

    /// Returns the current settings. If the wall clock has jumped, the function first shifts the
    /// expiry times in the settings by the same amount.
    [[nodiscard]] const storage::Settings &current() const
    {
        shiftExpiriesAfterClockStep();
        return m_settings;
    }
    [[nodiscard]] bool isInMaintenance() const
    {
        return current().maintenance.holds(QDateTime::currentDateTimeUtc());
    }
    [[nodiscard]] bool isPaused() const
    {
        return current().pause.holds(QDateTime::currentDateTimeUtc());
    }

    /// Calls @p change to modify the settings, then stores them and emits changed().
    template <typename Change> void modifyAndSave(Change change)
    {
        shiftExpiriesAfterClockStep();
        change(m_settings);
        save();
        Q_EMIT changed();
    }

    /// Calls @p done when the store has reported on the latest change, with why it has failed or an
    /// empty string.
    void awaitSave(const std::function<void(const QString &)> &done);

    /// Stores the addresses of the host names in @p machines, if they have changed. The next daemon
    /// then reaches its peers without a resolver.
    void storeAddressesOf(const std::vector<config::Machine> &machines);

Q_SIGNALS:
    void changed();

private:
    void save() const;
    void finishSave(const QString &failure);
    void shiftExpiriesAfterClockStep() const;
    [[nodiscard]] qint64 wallMinusMonotonicMs() const;

    storage::StateStore &m_store;
    const Clock &m_clock;
    mutable storage::Settings m_settings;
    /// The wall clock minus the monotonic clock, as measured at the last check for a jump of the
    /// wall clock.
    mutable qint64 m_wallMinusMonotonicMs;
    QString m_saveFailure; ///< Why the last write has failed; empty if it has not.
    mutable bool m_isSaving = false;
    std::vector<std::function<void(const QString &)>> m_awaitingSave;
};

} // namespace clustd::node
