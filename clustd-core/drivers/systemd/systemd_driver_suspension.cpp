// Suspends a service unit by freezing it, and a timer by stopping it (rules G9 and G10). The event
// loop does not run during a suspension, so the calls to systemd in this file block.

#include "drivers/processes/control_group.h"
#include "drivers/systemd/freeze_obstacle.h"
#include "drivers/systemd/systemd_driver.h"
#include "util/clock.h"

#include <algorithm>
#include <thread>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// A busy systemd must not cost the lease. After this time, the last known state of a unit applies.
constexpr Duration kRefreshTimeout = 20ms;
/// The guard fences much earlier if the lease is at stake (G3).
constexpr Duration kBlockingCallTimeout = 2s;
/// The time between SIGTERM and SIGKILL for the job of a timer.
constexpr Duration kJobKillDelay = 20ms;
constexpr Duration kTimerPollInterval = 2ms;

} // namespace

// ---- Whether the unit can be suspended

/// Keeps the facts for suspensionObstacle() up to date, and has the chain decide again.
void SystemdDriver::updateDependencies()
{
    if (!config().suspends || !config().needsLease() || isTimer())
        return;
    const auto update = [this](const std::optional<QList<UnitState>> &dependencies) {
        m_dependencies = dependencies.value_or(m_dependencies);
        const QString obstacle = suspensionObstacle({});
        if (std::exchange(m_reportedObstacle, obstacle) != obstacle)
            Q_EMIT rowChanged();
    };
    if (const QStringList names = dependenciesOf(m_control.last()); names.isEmpty())
        update(QList<UnitState>());
    else
        askUnits(m_bus, names, false, unit_rules::kReplyTimeout, update);
}

/// The driver is not notified when systemd loads another unit that stops with this one.
void SystemdDriver::prepareSuspension()
{
    if (!isTimer())
        m_control.refresh(kRefreshTimeout);
}

QString SystemdDriver::suspensionObstacle(const QList<ExclusiveResource> &suspended) const
{
    return isTimer() ? QString() : freezeObstacle(m_control.last(), m_dependencies, suspended);
}

Result<QList<QByteArray>> SystemdDriver::cgroupsToFreeze() const
{
    if (m_frozen)
        return QList{m_frozen->directory()};
    if (!m_rules.isUp())
        return fail(ErrorCode::System, {}, own().unit + u" is not active"_s);
    if (isTimer())
        return QList<QByteArray>();
    QList<QByteArray> groups = m_control.units().groups;
    groups.removeIf([](const QByteArray &group) { return !isControlGroupUsed(group); });
    if (m_control.units().endsBy != EndsBy::Kill || groups.size() != 1)
        return fail(ErrorCode::System, {}, own().unit + u" has no process in a cgroup (v2)"_s);
    return groups;
}

// ---- Suspending and resuming

Outcome SystemdDriver::suspend()
{
    if (isTimer())
        return std::exchange(m_isTimerSuspended, true) ? Outcome::ok() : stopTimerAndJob();
    const Result<void> held = m_frozen ? m_frozen->verify() : holdProcesses();
    return held ? Outcome::ok() : Outcome::failed(held.error().what);
}

Result<void> SystemdDriver::holdProcesses()
{
    const Result<QList<QByteArray>> groups = cgroupsToFreeze();
    if (!groups)
        return fail(groups.error());
    FrozenUnit frozen(groups->first());
    Result<void> held = frozen.hold();
    if (held)
        m_frozen = std::move(frozen);
    return held;
}

/// Returns true once systemd has accepted a stop job for each unit.
bool SystemdDriver::queueStopJobs()
{
    return std::ranges::all_of(m_control.units().units, [this](const QString &unit) {
        const QDBusMessage reply
            = m_bus.callManagerAndWait(u"StopUnit"_s, {unit, u"replace"_s}, kBlockingCallTimeout);
        return reply.type() == QDBusMessage::ReplyMessage
            || reply.errorName().endsWith(u"NoSuchUnit");
    });
}

Outcome SystemdDriver::stopTimerAndJob()
{
    const Instant begin = clusterNow();
    m_timerWatch.suspend(m_control.last(), m_control.hasProcesses());
    if (!queueStopJobs())
        return Outcome::failed(u"systemd did not accept the request to stop "_s + own().unit);
    // The timer is awaited last, because systemd may stop it only after its job has ended. A timer
    // with a pending stop starts no new run.
    for (const QString &name :
        QStringList(m_control.units().units.crbegin(), m_control.units().units.crend())) {
        for (;; std::this_thread::sleep_for(kTimerPollInterval)) {
            const auto unit = readUnit(m_bus, {name, {}}, kBlockingCallTimeout);
            const bool isJob = name != m_control.units().units.first();
            if (unit && unit->isDown() && unit->job().isEmpty()
                && !(isJob && m_control.hasProcesses()))
                break;
            if (!unit || clusterNow() >= begin + kBlockingCallTimeout)
                return Outcome::failed(name + u" has not stopped in time"_s);
            // The job's own stop commands must finish, as in an ordinary stop.
            const QString phase = unit->text(u"SubState"_s);
            if (isJob && clusterNow() >= begin + kJobKillDelay && phase != u"stop"
                && (phase != u"stop-post" || m_control.units().cleanUpSince == 0))
                std::ranges::for_each(m_control.units().groups,
                    [](const QByteArray &group) { killControlGroup(group); });
        }
    }
    return Outcome::ok();
}

void SystemdDriver::resume()
{
    if (const std::optional<FrozenUnit> frozen = std::exchange(m_frozen, std::nullopt))
        frozen->release();
    if (!std::exchange(m_isTimerSuspended, false))
        return;
    // Frequent outages must not exhaust the timer's start limit.
    const QString timer = m_control.units().units.first();
    m_bus.callManager(u"ResetFailedUnit"_s, {timer}, unit_rules::kReplyTimeout);
    // The mode "fail" cannot cancel a stop by the guard. If the start fails, a query shows that.
    m_bus.callManagerAndWait(u"StartUnit"_s, {timer, u"fail"_s}, kBlockingCallTimeout);
    m_timerWatch.resume();
    m_rules.recordUnitsReplaced(clusterNow());
    advance(Reports::Deferred);
}

/// The stop job of another unit can run this unit's ExecStop=.
void SystemdDriver::prepareKill()
{
    if (m_frozen)
        m_frozen->admitCommands();
}

/// The processes stay frozen until systemd has a stop job, because Restart= would otherwise start
/// the unit again without a lease. The chain repeats the call until the unit has stopped.
void SystemdDriver::killFrozenProcesses()
{
    if (queueStopJobs())
        std::exchange(m_frozen, std::nullopt)->kill();
}

} // namespace clustd::drivers
