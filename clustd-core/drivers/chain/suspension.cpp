#include "drivers/chain/suspension.h"

#include "drivers/contract/driver_type.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/processes/driver_cgroup.h"
#include "guard/cgroup_kill.h"
#include "util/clock.h"
#include "util/duration_text.h"
#include "util/find_by.h"
#include "util/mount_table.h"

#include <QFile>

#include <algorithm>
#include <cerrno>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kFreezePollInterval = 1ms;
/// How often to check that the service is still frozen. If another program thaws the service, it
/// runs without a lease for at most this long.
constexpr std::chrono::milliseconds kThawDetectionInterval = 5ms;
constexpr int kResuspendEveryNPolls = 50;

QString whyDriverCannotSuspend(const DriverConfig &driver)
{
    const QString why = driver.type->suspensionObstacle(driver.own);
    if (!why.isEmpty())
        return u"%1 cannot be suspended: %2"_s.arg(driver.name, why);
    return driver.suspends ? QString() : driver.name + u" does not have 'suspend: true'"_s;
}

QList<ExclusiveResource> ownedByMaster(const std::vector<DriverConfig> &drivers)
{
    QList<ExclusiveResource> resources;
    for (const DriverConfig &driver : drivers) {
        if (driver.runOn == RunOn::Master)
            resources += driver.type->owned(driver.own);
    }
    return resources;
}

bool areCgroupsFrozen(const QList<QByteArray> &cgroups)
{
    return std::all_of(cgroups.begin(), cgroups.end(),
        [](const QByteArray &directory) { return guard::isCgroupFrozen(directory.constData()); });
}

/// A signal makes the kernel report a frozen cgroup as running for a moment, although no process
/// returns to user space. Only the freezer's setting shows whether somebody has thawed it.
bool isFreezerSet(const QByteArray &directory)
{
    QFile freezer(QFile::decodeName(directory + "/cgroup.freeze"));
    return freezer.open(QIODevice::ReadOnly) && freezer.read(1) == "1";
}

Result<void> suspendDrivers(const std::vector<ManagedDriver *> &drivers)
{
    for (auto driver = drivers.rbegin(); driver != drivers.rend(); ++driver) {
        if (const Outcome outcome = (*driver)->driver().suspend(); !outcome.isOk)
            return fail(ErrorCode::System, (*driver)->name(), outcome.why);
    }
    return {};
}

} // namespace

QString whyDriversCannotSuspend(const std::vector<DriverConfig> &drivers)
{
    for (const DriverConfig &driver : drivers) {
        if (QString why = driver.needsLease() ? whyDriverCannotSuspend(driver) : QString();
            !why.isEmpty())
            return why;
    }
    return {};
}

QString whyServicesCannotSuspend(const std::vector<DriverConfig> &drivers)
{
    const QList<ExclusiveResource> suspended = ownedByMaster(drivers);
    for (const DriverConfig &driver : drivers) {
        if (!driver.needsLease() || !driver.suspends)
            continue;
        if (const QString why = driver.type->inspectSuspensionObstacle(driver, suspended);
            !why.isEmpty())
            return u"%1 cannot be suspended: %2"_s.arg(driver.name, why);
    }
    return {};
}

/// The kernel keeps acknowledging packets for a frozen primary. Unless a virtual IP moves away, its
/// clients therefore wait until it is killed.
Duration suspensionLimit(const std::vector<DriverConfig> &drivers, const election::Timing &timing)
{
    const bool hasDatabase = findBy(drivers, &DriverConfig::runOn, RunOn::Promotable);
    const bool hasAddress
        = std::ranges::any_of(ownedByMaster(drivers), [](const ExclusiveResource &resource) {
              return resource.kind == ExclusiveResource::Kind::Address;
          });
    return hasDatabase && !hasAddress ? timing.suspensionWithoutAddress : timing.suspension;
}

Result<QList<QByteArray>> cgroupsToFreeze(const std::vector<ManagedDriver *> &drivers)
{
    QList<ExclusiveResource> suspended;
    for (const ManagedDriver *driver : drivers)
        suspended += ownedByMaster({driver->config()});
    QList<QByteArray> all;
    for (const ManagedDriver *driver : drivers) {
        if (const QString why = whyDriverCannotSuspend(driver->config()); !why.isEmpty())
            return fail(ErrorCode::Config, {}, why);
        Result<QList<QByteArray>> driverCgroups = driver->driver().cgroupsToFreeze();
        if (const QString why = driver->driver().suspensionObstacle(suspended); !why.isEmpty())
            driverCgroups = fail(ErrorCode::System, {}, why);
        if (!driverCgroups)
            return fail(ErrorCode::System, {},
                u"%1 cannot be suspended: %2"_s.arg(driver->name(), driverCgroups.error().what));
        all += *driverCgroups;
    }
    return all;
}

void Suspension::requestResumeOrKill(End how)
{
    const std::lock_guard lock(m_mutex);
    m_requestedResumeOrKill = m_requestedResumeOrKill.value_or(how);
    m_endRequestedCondition.notify_one();
}

std::optional<Suspension::End> Suspension::waitForEndRequest(std::chrono::milliseconds timeout)
{
    std::unique_lock lock(m_mutex);
    m_endRequestedCondition.wait_for(
        lock, timeout, [this] { return m_requestedResumeOrKill.has_value(); });
    return m_requestedResumeOrKill;
}

Result<Suspension::End> Suspension::run(const Service &service)
{
    Result<End> end = freezeAndWait(service);
    const bool isKilled = !end || *end == End::Kill;
    if (isKilled) {
        for (ManagedDriver *driver : service.drivers)
            driver->driver().prepareKill();
    }
    // The cgroups are thawed last. A service that resumes then finds its addresses in place. One
    // that does not has received SIGKILL, which works on frozen processes, and never runs again.
    for (ManagedDriver *driver : service.drivers) {
        if (isKilled)
            driver->driver().killNow();
        else
            driver->driver().resume();
    }
    for (const QByteArray &directory : service.cgroups)
        setCgroupFrozen(directory, false);
    return end;
}

/// If this takes too long, the guard process kills the service (rule G3). Returns a value only if
/// the suspension has ended meanwhile.
std::optional<Suspension::End> Suspension::waitUntilFrozen(const QList<QByteArray> &cgroups)
{
    std::optional<End> end;
    while (!end && !areCgroupsFrozen(cgroups))
        end = waitForEndRequest(kFreezePollInterval);
    return end;
}

Result<Suspension::End> Suspension::freezeAndWait(const Service &service)
{
    const Instant begin = clusterNow();
    if (const std::optional<End> end = waitForEndRequest(0ms))
        return *end;
    for (const QByteArray &directory : service.cgroups) {
        if (!setCgroupFrozen(directory, true))
            return fail(ErrorCode::System, {},
                errnoText(u"cannot freeze "_s + QFile::decodeName(directory), errno));
    }
    while (!areCgroupsFrozen(service.cgroups)) {
        if (const std::optional<End> end = waitForEndRequest(kFreezePollInterval))
            return *end;
        // A process that waits for another driver's frozen FUSE client never freezes. Both must get
        // SIGKILL as early as without a suspension (M3).
        if (clusterNow() - begin >= service.fuseTimeout && service.cgroups.size() > 1
            && std::ranges::any_of(readMountTable(), &MountEntry::isFuseStorage)
            && !areCgroupsFrozen(service.cgroups))
            return fail(ErrorCode::Timeout, {},
                u"a process cannot be frozen, probably because it waits for a FUSE mount"_s);
    }
    if (const Result<void> suspended = suspendDrivers(service.drivers); !suspended)
        return fail(suspended.error());
    // A driver may have moved its processes to another cgroup.
    const Result<QList<QByteArray>> cgroups = cgroupsToFreeze(service.drivers);
    if (!cgroups)
        return fail(cgroups.error());
    if (const std::optional<End> end = waitUntilFrozen(*cgroups))
        return *end;
    service.onSuspended();
    for (int polls = 1;; ++polls) {
        const std::optional<End> end = waitForEndRequest(kThawDetectionInterval);
        if (!std::ranges::all_of(*cgroups, isFreezerSet))
            return fail(ErrorCode::System, {}, u"another program thawed or stopped the service"_s);
        if (end)
            return *end;
        if (clusterNow() - begin >= service.limit)
            return fail(ErrorCode::Timeout, {},
                u"no majority answered for %1, the limit for a database without a virtual IP"_s.arg(
                    durationText(service.limit)));
        if (polls % kResuspendEveryNPolls == 0) {
            if (const Result<void> suspended = suspendDrivers(service.drivers); !suspended)
                return fail(suspended.error());
        }
        service.whileWaiting();
    }
}

} // namespace clustd::drivers
