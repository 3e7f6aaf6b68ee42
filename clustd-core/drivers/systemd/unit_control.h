#pragma once

#include "drivers/processes/driver_processes.h"
#include "drivers/systemd/rules/decide.h"
#include "drivers/systemd/stop_command.h"
#include "drivers/systemd/systemd_bus.h"
#include "drivers/systemd/unit_state.h"

#include <QHash>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// Queries, starts, stops and kills the units of one driver, and knows their names and processes.
/// The rules in rules/decide.h say when.
///
/// Thread: the driver chain's. Owner: SystemdDriver, as a plain member.
/// Errors: a callback is not called if the connection to systemd is lost first.
class UnitControl
{
public:
    /// The second argument is the reason for RequestStatus::Failed.
    using Replied = std::function<void(RequestStatus, const QString &)>;
    /// The list is empty if systemd has not answered.
    using Queried = std::function<void(const QList<UnitState> &, const unit_rules::Snapshot &)>;

    /// @param unit as the configuration names it
    UnitControl(SystemdBus &bus, const QString &unit, bool isOfUser);

    [[nodiscard]] const UnitsToStop &units() const { return m_units; }
    /// The last known state of the driver's own unit.
    [[nodiscard]] const UnitState &last() const { return m_states.first(); }
    /// The state before last().
    [[nodiscard]] const UnitState &previous() const { return m_previous; }
    [[nodiscard]] const QList<FoundProcess> &mountClients() const { return m_mountClients; }
    [[nodiscard]] bool hasProcesses() const;
    [[nodiscard]] bool sparesCleanUp() const;
    /// The setting with which learn() was last called.
    [[nodiscard]] bool wasCleanUpDispensable() const { return m_wasCleanUpDispensable; }

    /// @param needsJobType whether a unit that is not up is worth another call for its job's type
    void query(bool needsJobType, const Queried &then);
    /// Updates last(), and blocks for at most @p timeout.
    void refresh(Duration timeout);
    /// Takes the names and control groups from @p states. Returns true if units() has changed.
    bool learn(const QList<UnitState> &states, bool isCleanUpDispensable);
    /// Like learn(), but first forgets what applied to the unit's previous run.
    void learnAnew(const QList<UnitState> &states, bool isCleanUpDispensable);
    /// Returns true if mountClients() has changed.
    bool updateMountClients();

    void start(RunOn runOn, Duration timeout, const Replied &then);
    /// @p then is called once for each unit.
    void stop(const Replied &then);
    void terminateProcesses() const;
    void stopAndKill(unit_rules::KillScope scope);
    void killProcesses(unit_rules::KillScope scope) const;
    /// Clears the state "failed" that a forced stop leaves. A unit that has failed in another way
    /// keeps that state for the operator.
    /// @param hasDriverKilled false if only the guard may have killed the units
    void resetKilledUnits(bool hasDriverKilled);

private:
    void recordCleanUps(const QList<UnitState> &states, quint64 askedAt);
    void queryJobType(const QList<UnitState> &states, const Queried &then);
    [[nodiscard]] unit_rules::Snapshot snapshotOf(const QList<UnitState> &states) const;

    SystemdBus &m_bus;
    const QString m_configuredName;
    UnitsToStop m_units;
    QList<UnitState> m_states = {UnitState()}; ///< Never empty.
    UnitState m_previous;
    bool m_wasCleanUpDispensable = false;
    quint64 m_cleanUpsAskedAt = 0; ///< When m_cleanUps was requested, in clock ticks.
    QHash<QByteArray, pid_t> m_cleanUps; ///< The process of ExecStopPost= in each control group.
    QList<FoundProcess> m_mountClients; ///< The processes that serve a FUSE mount unit.
};

} // namespace clustd::drivers
