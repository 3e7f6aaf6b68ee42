#include "drivers/chain/suspension.h"

#include "drivers/contract/driver_type.h"
#include "drivers/processes/driver_cgroup.h"
#include "guard/process_scan.h"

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

bool areCgroupsFrozen(const QList<QByteArray> &cgroups)
{
    return std::all_of(cgroups.begin(), cgroups.end(), [](const QByteArray &directory) {
        return guard::isCgroupFrozen({directory.constData(), std::size_t(directory.size())});
    });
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

Result<QList<QByteArray>> cgroupsToFreeze(const std::vector<ManagedDriver *> &drivers)
{
    QList<QByteArray> all;
    for (const ManagedDriver *driver : drivers) {
        if (const QString why = whyDriverCannotSuspend(driver->config()); !why.isEmpty())
            return fail(ErrorCode::Config, {}, why);
        const Result<QList<QByteArray>> driverCgroups = driver->driver().cgroupsToFreeze();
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

Result<Suspension::End> Suspension::run(const std::vector<ManagedDriver *> &drivers,
    const QList<QByteArray> &cgroups, const std::function<void()> &onSuspended)
{
    for (ManagedDriver *driver : drivers)
        driver->suspendHealthChecks();
    Result<End> end = freezeAndWait(drivers, cgroups, onSuspended);
    const bool resumes = end && *end == End::Resume;
    // If the service will not resume, kill it before the cgroups are thawed. SIGKILL works on
    // frozen processes, so they never run again.
    if (!resumes) {
        for (ManagedDriver *driver : drivers)
            driver->driver().killNow();
    }
    for (const QByteArray &directory : cgroups)
        setCgroupFrozen(directory, false);
    if (resumes) {
        for (ManagedDriver *driver : drivers)
            driver->resumeAfterSuspension();
    }
    return end;
}

Result<Suspension::End> Suspension::freezeAndWait(const std::vector<ManagedDriver *> &drivers,
    const QList<QByteArray> &cgroups, const std::function<void()> &onSuspended)
{
    if (const std::optional<End> end = waitForEndRequest(0ms))
        return *end;
    for (const QByteArray &directory : cgroups) {
        if (!setCgroupFrozen(directory, true))
            return fail(ErrorCode::System, {},
                errnoText(u"cannot freeze "_s + QFile::decodeName(directory), errno));
    }
    // Wait until all cgroups are frozen. If that takes too long, the guard process kills the
    // service (rule G3).
    while (!areCgroupsFrozen(cgroups)) {
        if (const std::optional<End> end = waitForEndRequest(kFreezePollInterval))
            return *end;
    }
    for (int polls = 0;; ++polls) {
        if (polls % kResuspendEveryNPolls == 0) {
            if (const Result<void> suspended = suspendDrivers(drivers); !suspended)
                return fail(suspended.error());
        }
        if (polls == 0)
            onSuspended();
        const std::optional<End> end = waitForEndRequest(kThawDetectionInterval);
        if (!areCgroupsFrozen(cgroups))
            return fail(ErrorCode::System, {}, u"another program has thawed or stopped it"_s);
        if (end)
            return *end;
    }
}

} // namespace clustd::drivers
