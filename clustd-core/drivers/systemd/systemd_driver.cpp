#include "drivers/systemd/systemd_driver.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/exiting_processes.h"
#include "drivers/systemd/package_work.h"
#include "drivers/systemd/unit_names.h"
#include "util/clock.h"

#include <QMetaMethod>

#include <algorithm>
#include <csignal>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using unit_rules::Goal;

namespace {

constexpr Duration kForceAfterMost = 2s;
constexpr Duration kUsualOfSystemd = 90s; ///< DefaultTimeoutStopSec=, which nobody has chosen

} // namespace

SystemdDriver::SystemdDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_wake(this)
    , m_bus(own().isOfUser, this)
    , m_control(m_bus, own().unit, own().isOfUser)
    , m_probe(this)
    , m_timerWatch(this)
    , m_action(this)
{
    connect(&m_probe, &ServiceProbe::output, this, &Driver::checkOutput);
    connect(&m_dockerWatch, &DockerUnitWatch::alarmed, this, &Driver::alarmed);
    connect(&m_dependentWatch, &DependentUnitWatch::alarmed, this, &Driver::alarmed);
    connect(&m_timerWatch, &TimerWatch::alarmed, this, &Driver::alarmed);
    // The chain tells a new driver about a running tenure before it returns to the event loop.
    QMetaObject::invokeMethod(
        this, [this] { m_timerWatch.setAddedDuringTenure(isAwaited()); }, Qt::QueuedConnection);
    m_wake.setSingleShot(true);
    m_wake.setTimerType(Qt::PreciseTimer);
    connect(&m_wake, &QTimer::timeout, this, [this] {
        // After a reload, the next snapshot updates the guard's plan.
        if (m_control.wasCleanUpDispensable() != own().isCleanUpDispensable)
            m_rules.recordChange();
        advance();
    });
    const auto handleConnectionChange = [this] {
        m_rules.recordConnectionChange(clusterNow());
        advance();
    };
    connect(&m_bus, &SystemdBus::ready, this, handleConnectionChange);
    connect(&m_bus, &SystemdBus::lost, this, handleConnectionChange);
    connect(&m_bus, &SystemdBus::changed, this, [this] {
        m_rules.recordChange();
        advance();
    });
    connect(
        &m_bus, &SystemdBus::jobEnded, this, [this](const QString &unit, const QString &result) {
            if (unit == m_control.units().units.first())
                m_jobResult = result;
            m_timerWatch.handleJobEnd(unit, result);
            m_rules.recordChange();
            advance();
        });
}

SystemdDriver::~SystemdDriver()
{
    const bool isRunning
        = m_action.isOn() || (m_rules.goal() != Goal::None && m_rules.goal() != Goal::KeepDown);
    if (isRunning && !m_isLeft && !m_frozen)
        m_control.killProcesses(killScope());
}

unit_rules::Facts SystemdDriver::facts() const
{
    // A driver that is tried by hand has no guard.
    const bool hasGuard = isSignalConnected(QMetaMethod::fromSignal(&Driver::runningChanged));
    return {.isBusReady = m_bus.isReady(),
        .hasProcesses = m_control.hasProcesses(),
        .isOnlyReleasingMemory = isFenceAwaitingExit(m_rules.state(), kKillWithin, clusterNow())
            && m_control.hasProcesses()
            && dismissIfOnlyReleasingMemory({}, m_control.units().groups),
        .hasEssentialCleanUp = m_control.units().cleanUpSince != 0,
        .isPlanCurrent = !hasGuard || m_planned == m_control.units(),
        .isPaused = isPaused(),
        // A kill would end only Docker's client, and leave the container running.
        .killsWrongStart
        = config().needsLease() && !isAwaited() && !m_dockerWatch.startsContainers(),
        .hasCheck = hasCheck(),
        .isMount = isMountUnit(own().unit),
        .endsBy = m_control.units().endsBy,
        .startTimeout = config().timeouts.start,
        .activationTimeout = startWithin(),
        .isStartTimeGiven = own().isStartTimeGiven,
        .ordinaryStop = {config().timeouts.stop, kKillWithin},
        .restarts = config().restarts};
}

/// What its own file allows counts where ours says nothing.
Duration SystemdDriver::startWithin() const
{
    const std::optional<Duration> told = m_control.last().limit(u"TimeoutStartUSec"_s);
    // Each Type=oneshot is endless, unless its file says otherwise.
    const bool isMeant
        = told && (*told < kEndless || m_control.last().text(u"Type"_s) != u"oneshot");
    return own().isStartTimeGiven || !isMeant ? config().timeouts.start : *told;
}

/// The same of what works: how long it may write to its disks. Nobody waits so long for what hangs.
Duration SystemdDriver::stopWithin() const
{
    const Duration usual = config().timeouts.stop;
    const Duration told = m_control.last().limit(u"TimeoutStopUSec"_s).value_or(usual);
    const bool isMeant = m_control.units().endsBy == EndsBy::ItsStop
        || (m_rules.state().observed.isWorking && told != kUsualOfSystemd);
    return own().isStopTimeGiven || !isMeant || told >= kEndless ? usual : std::max(usual, told);
}

unit_rules::KillScope SystemdDriver::killScope() const
{
    return unit_rules::killScope(m_rules.state(), m_control.units().endsBy);
}

void SystemdDriver::start(const Activation &activation, Done done)
{
    m_activation = activation;
    m_frozen.reset();
    m_isTimerSuspended = false;
    if (m_rules.state().observed.awaitsPackage)
        m_rules.recordPackageWork(arePackagesChanging());
    m_rules.start(clusterNow());
    beginAction(std::move(done));
}

void SystemdDriver::onPlanHeld()
{
    m_rules.recordPlanHeld(clusterNow());
    advance(Reports::Deferred);
}

bool SystemdDriver::keepRunningAfterFailedStart()
{
    if (!m_rules.keepRunningAfterFailedStart())
        return false;
    advance(Reports::Deferred);
    return true;
}

void SystemdDriver::stop(const Activation &activation, Done done)
{
    m_activation = activation;
    m_rules.stop({stopWithin(), kKillWithin}, clusterNow());
    beginStop(std::move(done));
}

void SystemdDriver::beginFence(Duration killAfter)
{
    if (m_rules.beginFence(
            {std::min(killAfter, kForceAfterMost), 3 * killAfter}, facts(), clusterNow()))
        beginStop({});
}

StopCommandOwner SystemdDriver::stopCommandOwner() const
{
    return m_control.units().endsBy == EndsBy::ItsStop ? StopCommandOwner::ServiceManager
                                                       : StopCommandOwner::Nobody;
}

void SystemdDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    m_activation = activation;
    const Duration killAfter = std::min(within / 2, kForceAfterMost);
    m_rules.fence({killAfter, within - killAfter + killWithin}, facts(), clusterNow());
    beginStop(std::move(done));
}

void SystemdDriver::sweep(Duration killWithin, Done done)
{
    m_rules.stop({std::min(killWithin / 2, kForceAfterMost), killWithin}, clusterNow());
    beginStop(std::move(done));
}

void SystemdDriver::beginStop(Done done)
{
    m_timerWatch.stop();
    if (!isAwaited())
        m_timerWatch.setAddedDuringTenure(false);
    beginAction(std::move(done));
}

void SystemdDriver::beginAction(Done done)
{
    m_action.begin(std::move(done));
    // A fence that takes over an early stop also takes over its systemctl.
    if (m_command && !m_rules.state().requests[unit_rules::Action::StopByCommand].isSent())
        m_command->cutShort(u"was interrupted"_s);
    m_bus.open();
    advance(Reports::Deferred);
}

void SystemdDriver::check(const Activation &activation, Done done)
{
    const Duration within = config().timeouts.check;
    m_activation = activation;
    m_probe.start(own().check, spec({}, "check", within), within,
        withToleratedStatus([this, done = std::move(done)](const Outcome &outcome) {
            m_rules.recordCheck(outcome.isOk);
            done(outcome);
        }));
}

void SystemdDriver::interruptCheck()
{
    const bool wasWorking = m_rules.state().observed.isWorking;
    m_probe.cutShort();
    m_rules.recordCheck(wasWorking);
}

void SystemdDriver::cutShort()
{
    if (m_action.isOn()) {
        const QString why = u"was interrupted"_s;
        m_action.answerLater(
            Outcome::failed((m_rules.goal() == Goal::Stop ? u"stop "_s : u"start "_s) + why));
        m_rules.cutShort(clusterNow());
        if (m_command)
            m_command->cutShort(why);
    }
    interruptCheck();
}

void SystemdDriver::killNow()
{
    if (m_frozen)
        return killFrozenProcesses();
    DriverProcesses::signal(m_control.mountClients(), SIGKILL);
    // An unmount or a stop command must wait for its turn.
    if (m_control.units().endsBy != EndsBy::ItsStop || !m_rules.isUp())
        m_control.stopAndKill(killScope());
}

void SystemdDriver::addRunning(guard::FencePlan &plan) const
{
    for (const FoundProcess &client : m_control.mountClients())
        plan.killProcess(client.pid, client.startTicks);
}

bool SystemdDriver::addFence(guard::FencePlan &plan, const Activation & /*activation*/) const
{
    m_planned = m_control.units();
    return addUnitFence(plan, config(), m_control.units());
}

} // namespace clustd::drivers
