// The part of MachineDrivers that suspends the master's service.

#include "drivers/chain/machine_drivers.h"
#include "drivers/processes/output_reader.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

std::vector<ManagedDriver *> MachineDrivers::activeDrivers() const
{
    std::vector<ManagedDriver *> drivers = chain(RunOn::Master).drivers();
    std::erase_if(drivers, [](const ManagedDriver *driver) { return !driver->isActive(); });
    return drivers;
}

Result<QList<QByteArray>> MachineDrivers::cgroupsOfService() const
{
    if (!m_role || m_isRoleWaiting || !chain(RunOn::Master).isSteady())
        return fail(ErrorCode::Refused, {}, u"a driver is starting or stopping"_s);
    return cgroupsToFreeze(activeDrivers());
}

void MachineDrivers::reportSuspendable()
{
    const Result<QList<QByteArray>> cgroups = cgroupsOfService();
    if (std::exchange(m_isSuspendable, cgroups.has_value()) != cgroups.has_value())
        say(SuspendableChanged{m_isSuspendable});
    // Log why the service cannot be suspended. Log nothing if the configuration forbids suspension,
    // because `clustd check` already reports that.
    const bool isUnexpected
        = !cgroups && cgroups.error().code == ErrorCode::System && chain(RunOn::Master).isWorking();
    if (isUnexpected
        && std::exchange(m_loggedObstacle, cgroups.error().what) != cgroups.error().what)
        qCInfo(lcDrivers).noquote()
            << m_loggedObstacle + u" -> the service is killed if the lease expires"_s;
}

void MachineDrivers::suspend(Suspension &suspension, Term token, const election::Timing &timing,
    const std::function<void()> &onSuspended)
{
    std::vector<DriverConfig> configs;
    for (ManagedDriver *driver : activeDrivers()) {
        driver->driver().prepareSuspension();
        configs.push_back(driver->config());
    }
    // The election itself enforces the ordinary limit (U4).
    const Duration shortLimit = suspensionLimit(configs, timing);
    const Duration limit = shortLimit < timing.suspension ? shortLimit : Duration::max();
    // Programs that run on every machine keep running, and would block on a full pipe.
    QList<OutputReader *> readers;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        driver->suspendHealthChecks();
        if (!driver->config().needsLease())
            readers += driver->findChildren<OutputReader *>();
    }
    const auto readOutput = [&readers] { std::ranges::for_each(readers, &OutputReader::drain); };

    Result<QList<QByteArray>> cgroups = cgroupsOfService();
    if (cgroups && chain(RunOn::Master).hasStrays())
        cgroups = fail(ErrorCode::System, {}, u"a process of the service belongs to no driver"_s);
    const Result<Suspension::End> end = cgroups ? suspension.run({activeDrivers(), *cgroups, limit,
                                            onSuspended, readOutput, timing.fence / 4})
                                                : fail(cgroups.error());
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        driver->resumeHealthChecks();
    if (end && *end == Suspension::End::Resume)
        return;
    // Start fencing before returning to the event loop. Otherwise a driver could handle an event
    // without knowing that its service is being stopped.
    fence(
        token, end ? u"the suspension has ended"_s : u"the suspension has failed"_s, timing.fence);
    if (!end)
        say(SuspensionFailed{end.error().text().toStdString()});
}

} // namespace clustd::drivers
