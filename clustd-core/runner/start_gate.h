#pragma once

#include "config/instance.h"
#include "drivers/contract/driver_config.h"
#include "runner/start_gate_rules.h"
#include "util/threads.h"

#include <QObject>

#include <functional>
#include <vector>

namespace clustd::runner {

/// The environment variables in which `clustd gate install` receives drivers::ConfiguredUnits.
inline constexpr const char *kGatedUnitsVariable = "CLUSTD_GATED_UNITS";
inline constexpr const char *kUngatedUnitsVariable = "CLUSTD_UNGATED_UNITS";

[[nodiscard]] QString startPermitOf(const config::Instance &instance);
/// Whether `clustd gate open` has written @p permit. Only such a permit has any content.
[[nodiscard]] bool isManualPermit(const QString &permit);
/// Creates or deletes the file @p permit. Returns false and sets errno if that fails.
bool changeStartPermit(const QString &permit, PermitAction action);
/// Returns the system units that the drivers of the other instances on this machine control.
[[nodiscard]] QStringList unitsOfOtherInstances(const config::Instance &instance);

/// G16: keeps the start permit as StartGateRules demand, and the drop-ins as the drivers need them.
///
/// Only the runner has drop-ins installed, so no unit is gated under an earlier release's runner.
/// It cannot write to /etc/systemd, and leaves that to `clustd gate install` in a transient unit.
///
/// Thread: the runner's main thread. Owner: ServiceControl, as a plain member.
/// Errors: they are logged. A unit without a gate keeps the checks of the systemd driver.
class StartGate : public QObject
{
public:
    using Drivers = std::vector<drivers::DriverConfig>;
    struct Setup
    {
        config::Instance instance;
        QString installer; ///< The path of clustd; empty if the drop-ins must stay as they are.
    };

    /// Without this call, the object changes nothing. It waits a few seconds at most for the
    /// drop-ins, so that systemd's reload comes before the first election.
    void begin(const Setup &setup, const Drivers &drivers);
    void step(GateEvent event);
    /// Updates the drop-ins for @p drivers, and passes the drivers to @p use at once. If an
    /// outdated gate would block some of them, those are left out until a second call after the
    /// update.
    void reconfigure(const Drivers &drivers, const std::function<void(const Drivers &)> &use);
    /// Repairs the drop-ins in the background.
    void updateDropIns();

private:
    Setup m_setup;
    QString m_permit;
    Drivers m_drivers;
    StartGateRules m_rules;
    bool m_hasFailed = false; ///< The last change of the permit has failed.
    std::function<void()> m_afterUpdate;
    QStringList m_blockedDrivers; ///< These drivers wait for m_afterUpdate.
    quint64 m_updates = 0;
    ThreadPool m_worker;
};

} // namespace clustd::runner
