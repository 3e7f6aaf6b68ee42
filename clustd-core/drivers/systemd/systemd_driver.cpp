#include "drivers/systemd/systemd_driver.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/control_group.h"
#include "drivers/systemd/package_work.h"
#include "drivers/systemd/shutdown_order.h"
#include "drivers/systemd/unit_names.h"
#include "guard/cgroup_kill.h"
#include "util/clock.h"

#include <QMetaMethod>

#include <algorithm>
#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kBusWithin = 3s; ///< Until a bus that is being restarted is back
constexpr Duration kForceAfterMost = 2s;
constexpr Duration kLookEvery = 10s;
constexpr Duration kUsualOfSystemd = 90s; ///< DefaultTimeoutStopSec=, which nobody has chosen
constexpr std::chrono::milliseconds kPulse = 1s;
constexpr std::chrono::milliseconds kPulseInAction = 200ms;
constexpr std::chrono::milliseconds kProbeAgainAfter = 50ms;
constexpr std::chrono::milliseconds kLookAgainAfter = 5ms;

QString refusal(const QDBusMessage &reply)
{
    const QString name = reply.errorName();
    const bool isDenied
        = name.endsWith(u"AccessDenied") || name.endsWith(u"InteractiveAuthorizationRequired");
    return u"systemd refused the request: %1%2"_s.arg(reply.errorMessage(),
        isDenied
            ? u" (run clustd as root, or allow its user org.freedesktop.systemd1.manage-units)"_s
            : QString());
}

} // namespace

SystemdDriver::SystemdDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_units(unitsToStop(own().unit, own().isOfUser))
    , m_bus(own().isOfUser, this)
    , m_action(this)
    , m_inStep(this)
    , m_probe(this)
    , m_timerWatch(this)
    , m_pulse(this)
{
    connect(&m_probe, &ServiceProbe::output, this, &Driver::checkOutput);
    connect(&m_timerWatch, &TimerWatch::alarmed, this, &Driver::alarmed);
    // The chain tells a new driver about a running tenure before it returns to the event loop.
    QMetaObject::invokeMethod(
        this, [this] { m_timerWatch.setAddedDuringTenure(isAwaited()); }, Qt::QueuedConnection);
    m_bus.follow(m_units.units);
    connect(&m_pulse, &QTimer::timeout, this, &SystemdDriver::onPulse);
    connect(&m_bus, &SystemdBus::ready, this, &SystemdDriver::onReady);
    connect(&m_bus, &SystemdBus::lost, this, [this] { m_isLooking = m_looksAgain = false; });
    connect(&m_bus, &SystemdBus::changed, this, &SystemdDriver::look);
    connect(
        &m_bus, &SystemdBus::jobEnded, this, [this](const QString &unit, const QString &result) {
            if (unit == m_units.units.first())
                m_jobResult = result;
            m_timerWatch.handleJobEnd(unit, result);
            look();
        });
}

SystemdDriver::~SystemdDriver()
{
    const bool isRunning = m_step != Step::Unknown && m_step != Step::Down;
    if (isRunning && !m_isLeft && !m_frozen)
        killProcesses();
}

// ---- steps

void SystemdDriver::setStep(Step step)
{
    m_step = step;
    m_inStep.forget();
    m_isStopRetryDue = false;
    if (step == Step::Examining || step == Step::Stopping)
        m_isOnlyCheckLate = false;
    const bool isInAction = step != Step::Up && step != Step::Down && step != Step::Ended;
    if (step == Step::Unknown)
        m_pulse.stop();
    else
        m_pulse.start(isInAction ? kPulseInAction : kPulse);
}

void SystemdDriver::finish(const Outcome &outcome)
{
    const bool wasStop = m_step == Step::Stopping;
    if (outcome.isOk)
        setStep(wasStop ? Step::Down : Step::Up);
    else
        setStep(m_isIntruder ? Step::Down : Step::Unknown);
    m_isIntruder = false;
    m_action.answer(outcome);
}

void SystemdDriver::finishLater(const Outcome &outcome)
{
    m_inStep.later([this, outcome] { finish(outcome); });
}

void SystemdDriver::limitStep(Duration within)
{
    m_inStep.limit(within, [this] { onTimeout(); });
}

void SystemdDriver::onReady()
{
    if (m_step == Step::Examining)
        examine();
    else if (m_step == Step::Stopping)
        askToStop();
    else
        look();
}

void SystemdDriver::onTimeout()
{
    switch (m_step) {
    case Step::Examining:
        finish(Outcome::failed(m_bus.isReady()
                ? u"start: systemd does not respond"_s
                : u"start: cannot reach systemd: "_s + m_bus.trouble()));
        return;
    case Step::Announcing:
        finish(Outcome::failed(u"start: the guard has not confirmed the fence plan"_s));
        return;
    case Step::Starting:
    case Step::Probing: {
        interruptCheck();
        m_isOnlyCheckLate = m_step == Step::Probing;
        // It must not go on starting when nobody waits for it any more.
        if (m_step == Step::Starting)
            m_bus.callManager(u"StopUnit"_s, {m_units.units.first(), u"replace"_s}, kAnswerWithin);
        const QString phase
            = m_step == Step::Probing ? m_trouble : own().unit + u" is still "_s + m_last.phase();
        failStart(u"took longer than %1: %2"_s.arg(
            spanText(m_step == Step::Probing ? config().timeouts.start : m_startWithin), phase));
        return;
    }
    case Step::Restarting:
        explain(u"%1 was restarted by somebody else and is not active after %2"_s.arg(
            own().unit, spanText(startWithin())));
        return;
    case Step::Explaining:
        if (m_action.isOn())
            finish(Outcome::failed(u"start: "_s + m_trouble, m_output));
        else
            sayEnded(m_trouble);
        return;
    case Step::Stopping:
        if (!std::exchange(m_isKilling, true)) {
            if (m_units.endsBy != EndsBy::ItsStop)
                Q_EMIT output(u"%1 has not stopped yet -> SIGKILL"_s.arg(own().unit));
            killNow();
            limitStep(m_killWithin);
            if (sparesCleanUp())
                look();
            return;
        }
        finish(Outcome::failed(m_areLeft
                ? u"processes that %1 left behind survived SIGKILL"_s.arg(own().unit)
                : u"%1 is still %2, %3"_s.arg(own().unit,
                    m_bus.isReady() ? m_last.phase() : u"in an unknown state"_s,
                    m_units.endsBy == EndsBy::ItsStop
                        ? u"and only its own stop command can end it"_s
                        : u"even after SIGKILL"_s)));
        return;
    case Step::Unknown:
    case Step::Up:
    case Step::Ended:
    case Step::Down:
        return;
    }
}

void SystemdDriver::onPulse()
{
    const Duration since = clusterNow() - m_lookedAt;
    const bool isInAction = m_pulse.intervalAsDuration() == kPulseInAction;
    if (m_bus.isReady() && !m_isLooking && (isInAction || since >= kLookEvery)) {
        look();
        return;
    }
    // systemd is silent: the kernel knows too whether anything is left.
    const bool isSilent = !m_bus.isReady() || (m_isLooking && since > Duration(kPulse));
    if (m_step == Step::Up && isSilent && m_hadProcesses && !areProcessesLeft())
        explain(own().unit + u" has no process any more, and systemd does not respond"_s);
}

// ---- start

void SystemdDriver::start(const Activation &activation, Done done)
{
    m_action.begin(std::move(done));
    m_isIntruder = false;
    m_activation = activation;
    m_jobResult.clear();
    m_frozen.reset();
    m_isTimerSuspended = false;
    setStep(Step::Examining);
    m_isOfPackage = m_isOfPackage && arePackagesChanging();
    if (m_isOfPackage) {
        finishLater(Outcome::failed(
            u"start: a package installation has stopped %1; the unit can start when the "
            u"installation has finished"_s.arg(own().unit)));
        return;
    }
    limitStep(std::min(config().timeouts.start, kBusWithin + kAnswerWithin));
    m_bus.open();
    if (m_bus.isReady())
        examine();
}

void SystemdDriver::examine()
{
    examineUnits(m_bus, {own().unit, own().isOfUser, config().runOn}, kAnswerWithin,
        m_inStep.whileOn([this](const UnitsExamined &examined) { onExamined(examined); }));
}

void SystemdDriver::onExamined(const UnitsExamined &examined)
{
    if (examined.units.isEmpty()) {
        finish(Outcome::failed(u"start: systemd does not respond"_s));
        return;
    }
    if (examined.fault) {
        finish(Outcome::failed(
            u"start: %1; remedy: %2"_s.arg(examined.fault->what, examined.fault->remedy)));
        return;
    }
    m_last = examined.units.first();
    if (config().runOn == RunOn::Master)
        m_timerWatch.expectStart(m_activation, m_last);
    m_startWithin = startWithin();
    m_units = unitsToStop(own().unit, own().isOfUser);
    learn(examined.units);
    if (m_planned == m_units)
        return startUnit();
    setStep(Step::Announcing);
    limitStep(kAnswerWithin);
    // One that is tried by hand has no guard.
    if (isSignalConnected(QMetaMethod::fromSignal(&Driver::runningChanged)))
        Q_EMIT runningChanged();
    else
        startUnit();
}

/// Goes by what systemd calls the units, and by where it has their processes.
/// @return whether the guard should know
bool SystemdDriver::learn(const QList<UnitState> &units)
{
    const UnitsToStop before = m_units;
    if (const QStringList names = units.first().names(); !names.isEmpty())
        m_units.units = names;
    m_bus.follow(m_units.units);
    for (const UnitState &unit : units) {
        const QByteArray group = unit.controlGroup(own().isOfUser);
        if (!group.isEmpty() && !m_units.groups.contains(group))
            m_units.groups += group;
        // ExecStopPost= begins only after the main process has ended.
        if (!unit.list(u"ExecStopPost"_s).isEmpty()) {
            m_units.mainProcess = unit.properties().value(u"MainPID"_s).toInt();
            m_units.cleanUpSince = std::max(
                m_units.cleanUpSince, DriverProcesses::startTicks(m_units.mainProcess) + 1);
        }
    }
    // What had failed before this process began was fenced: nobody asks how it ended.
    const UnitState &unit = units.first();
    if (m_units.endsBy == EndsBy::Either && (unit.isUp() || !unit.remainsAfterExit()))
        m_units.endsBy
            = unit.remainsAfterExit() && !areProcessesLeft() ? EndsBy::ItsStop : EndsBy::Kill;
    return m_units != before;
}

void SystemdDriver::onPlanHeld()
{
    if (m_step == Step::Announcing)
        startUnit();
}

void SystemdDriver::startUnit()
{
    setStep(Step::Examining);
    m_startUntil = clusterNow() + m_startWithin;
    limitStep(m_startWithin);
    if (!own().isOfUser)
        findShutdownOrder(
            m_bus, m_units.orderingSlice, m_units.units, [this](const QStringList &command) {
                if (m_step != Step::Stopping && m_step != Step::Down)
                    run(command, "start", kAnswerWithin, [](const Outcome &) {});
            });
    const QString unit = m_units.units.first();
    // clustd counts restarts itself (`restarts`), so those of before must not make systemd refuse.
    m_bus.callManager(u"ResetFailedUnit"_s, {unit}, kAnswerWithin);
    // Persistent=true would make up for the runs that were made on other machines meanwhile.
    if (unit.endsWith(u".timer") && config().runOn != RunOn::All)
        m_bus.callManager(u"CleanUnit"_s, {unit, QStringList{u"state"_s}}, kAnswerWithin);
    m_jobResult.clear();
    m_output.clear();
    m_bus.callManager(u"StartUnit"_s, {unit, u"replace"_s}, m_startWithin + kAnswerWithin,
        m_inStep.whileOn([this](const QDBusMessage &reply) {
            if (reply.type() == QDBusMessage::ErrorMessage) {
                finish(Outcome::failed(u"start: "_s + refusal(reply)));
                return;
            }
            setStep(Step::Starting);
            limitStep(m_startUntil - clusterNow());
            look();
        }));
}

/// What its own file allows counts where ours says nothing.
Duration SystemdDriver::startWithin() const
{
    const std::optional<Duration> told = m_last.limit(u"TimeoutStartUSec"_s);
    // Each Type=oneshot is endless, unless its file says otherwise.
    const bool isMeant = told && (*told < kEndless || m_last.text(u"Type"_s) != u"oneshot");
    return own().isStartTimeGiven || !isMeant ? config().timeouts.start : *told;
}

/// The same of what works: how long it may write to its disks. Nobody waits so long for what hangs.
Duration SystemdDriver::stopWithin() const
{
    const Duration usual = config().timeouts.stop;
    const Duration told = m_last.limit(u"TimeoutStopUSec"_s).value_or(usual);
    const bool isMeant
        = m_units.endsBy == EndsBy::ItsStop || (m_isWorking && told != kUsualOfSystemd);
    return own().isStopTimeGiven || !isMeant || told >= kEndless ? usual : std::max(usual, told);
}

void SystemdDriver::onUp()
{
    m_hadProcesses = areProcessesLeft();
    m_isWorking = true;
    // systemd's time was for becoming active.
    if (m_step == Step::Starting && !own().isStartTimeGiven)
        m_startUntil = clusterNow() + config().timeouts.start;
    m_restarts = m_last.properties().value(u"NRestarts"_s).toULongLong();
    if (!hasCheck()) {
        finish(Outcome::ok());
        return;
    }
    setStep(Step::Probing);
    limitStep(m_startUntil - clusterNow());
    probe();
}

void SystemdDriver::probe()
{
    if (!hasCheck()) // A reload has removed it.
        return finish(Outcome::ok());
    check(m_activation, m_inStep.whileOn([this](const Outcome &outcome) {
        if (outcome.isOk) {
            finish(Outcome::ok());
            return;
        }
        m_trouble = outcome.why;
        m_output = outcome.output;
        QTimer::singleShot(kProbeAgainAfter, this, m_inStep.whileOn([this] { probe(); }));
    }));
}

void SystemdDriver::failStart(const QString &why)
{
    m_trouble = why;
    setStep(Step::Explaining);
    limitStep(kExplainWithin);
    askLastWords(m_inStep.whileOn([this](const QString &words) {
        finish(Outcome::failed(u"start: "_s + m_trouble, words.isEmpty() ? m_output : words));
    }));
}

bool SystemdDriver::keepRunningAfterFailedStart()
{
    if (!m_isOnlyCheckLate)
        return false;
    setStep(Step::Up);
    look();
    return true;
}

// ---- stop

void SystemdDriver::stop(const Activation &activation, Done done)
{
    m_activation = activation;
    m_isIntruder = false;
    beginStop(stopWithin(), kKillWithin, std::move(done));
}

void SystemdDriver::beginFence(Duration killAfter)
{
    if (m_step != Step::Up || m_units.endsBy != EndsBy::Kill)
        return;
    beginStop(std::min(killAfter, kForceAfterMost), 3 * killAfter, {});
    m_isStoppingEarly = true;
}

void SystemdDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    m_activation = activation;
    m_isIntruder = false;
    const bool hasBegun = std::exchange(m_isStoppingEarly, false);
    if (hasBegun && m_step == Step::Stopping)
        return m_action.begin(std::move(done));
    if (hasBegun && m_step == Step::Down)
        return reportLater(done);
    const Duration killAfter = std::min(within / 2, kForceAfterMost);
    beginStop(killAfter, within - killAfter + killWithin, std::move(done));
}

void SystemdDriver::sweep(Duration killWithin, Done done)
{
    m_isIntruder = false;
    beginStop(std::min(killWithin / 2, kForceAfterMost), killWithin, std::move(done));
}

void SystemdDriver::beginStop(Duration killAfter, Duration killWithin, Done done)
{
    m_action.begin(std::move(done));
    m_timerWatch.stop();
    if (!isAwaited())
        m_timerWatch.setAddedDuringTenure(false);
    m_isStoppingEarly = false;
    m_killWithin = killWithin;
    m_isKilling = false;
    m_areLeft = false;
    m_trouble.clear();
    if (m_command)
        m_command->cutShort(u"was interrupted"_s);
    setStep(Step::Stopping);
    limitStep(killAfter);
    m_bus.open();
    if (m_bus.isReady())
        askToStop();
    else
        QTimer::singleShot(
            timerSpan(std::min<Duration>(killAfter / 4, 1s)), this, m_inStep.whileOn([this] {
                if (!m_bus.isReady())
                    stopByCommand();
            }));
}

void SystemdDriver::askToStop()
{
    releaseShutdownOrder(m_bus, m_units.orderingSlice);
    // Units that depend on this one get a moment to stop first.
    QTimer::singleShot(
        1s, this, m_inStep.whileOn([this] { unblockStopAtShutdown(m_bus, m_units.units); }));
    for (const QString &unit : std::as_const(m_units.units))
        m_bus.callManager(u"StopUnit"_s, {unit, u"replace"_s}, kAnswerWithin,
            m_inStep.whileOn([this](const QDBusMessage &reply) {
                const QString error = reply.errorName();
                // One that is not loaded does not run. One that gave no answer is asked again.
                if (error.endsWith(u"NoReply"))
                    askToStop();
                else if (!error.isEmpty() && !error.endsWith(u"NoSuchUnit"))
                    m_trouble = refusal(reply);
                look();
            }));
}

/// systemctl of root talks to systemd itself, so it works while the message bus does not.
void SystemdDriver::stopByCommand()
{
    m_command = run(stopCommand(m_units).argv, "stop", config().timeouts.stop + m_killWithin,
        m_inStep.whileOn([this](const Outcome &outcome) {
            if (outcome.isOk)
                onDown();
            else
                finish(Outcome::failed(
                    u"%1, and %2"_s.arg(m_bus.trouble(), outcome.why), outcome.output));
        }));
}

/// For systemd it has stopped.
void SystemdDriver::onDown()
{
    if (!areProcessesLeft()) {
        finish(Outcome::ok());
        return;
    }
    if (!std::exchange(m_areLeft, true)) {
        Q_EMIT output(own().unit + u" left processes behind -> SIGTERM"_s);
        for (const QByteArray &group : std::as_const(m_units.groups))
            signalControlGroup(group, SIGTERM);
    }
    QTimer::singleShot(kLookAgainAfter, this, m_inStep.whileOn([this] { onDown(); }));
}

void SystemdDriver::interruptCheck()
{
    const bool wasWorking = m_isWorking;
    m_probe.cutShort();
    m_isWorking = wasWorking;
}

void SystemdDriver::cutShort()
{
    const QString why = u"was interrupted"_s;
    interruptCheck();
    if (!m_action.isOn() || m_isIntruder)
        return;
    if (m_command)
        m_command->cutShort(why);
    finishLater(Outcome::failed((m_step == Step::Stopping ? u"stop "_s : u"start "_s) + why));
}

void SystemdDriver::killNow()
{
    if (m_frozen)
        return killFrozenProcesses();
    DriverProcesses::signal(m_mountClients, SIGKILL);
    // An unmount or a stop command must wait for its turn.
    if (m_units.endsBy == EndsBy::ItsStop && m_step == Step::Up)
        return;
    // In this order: a unit with a job to stop is not started again by its Restart=.
    for (const QString &unit : std::as_const(m_units.units)) {
        if (!m_bus.isReady())
            break;
        m_bus.callManager(u"StopUnit"_s, {unit, u"replace"_s}, kAnswerWithin);
        if (m_units.endsBy != EndsBy::ItsStop && !sparesCleanUp())
            m_bus.callManager(u"KillUnit"_s, {unit, u"all"_s, SIGKILL}, kAnswerWithin);
    }
    killProcesses();
}

/// Not those of an ExecStop= without which the unit goes on.
void SystemdDriver::killProcesses()
{
    if (m_units.endsBy == EndsBy::ItsStop && !m_areLeft)
        return;
    const quint64 sparedSince
        = sparesCleanUp() ? std::max(m_units.cleanUpSince, m_noCleanUpBefore) : 0;
    for (const QByteArray &group : std::as_const(m_units.groups))
        guard::killCgroupOnce(group.constData(), sparedSince);
}

/// Whether SIGKILL must not reach the unit's ExecStopPost=, which may remove what the next master
/// needs. Without the privilege to kill the processes itself, the driver depends on KillUnit.
bool SystemdDriver::sparesCleanUp() const
{
    return m_units.cleanUpSince != 0 && !m_areLeft && !m_units.groups.isEmpty()
        && (::geteuid() == 0 || own().isOfUser);
}

bool SystemdDriver::areProcessesLeft() const
{
    return std::any_of(m_units.groups.begin(), m_units.groups.end(), isControlGroupUsed);
}

/// Only the end of a FUSE client releases the processes that wait for it. The fence cannot kill the
/// whole cgroup of a mount unit, because umount(8) runs there too.
void SystemdDriver::recordMountClients(const UnitState &unit)
{
    if (!isMountUnit(own().unit) || !unit.isUp() || m_step == Step::Stopping)
        return;
    QList<FoundProcess> clients;
    for (const pid_t pid : controlGroupMembers(unit.controlGroup(own().isOfUser)))
        clients += {pid, 0, DriverProcesses::startTicks(pid), {}};
    m_mountClients.swap(clients);
    if (!std::ranges::equal(clients, m_mountClients, {}, &FoundProcess::pid, &FoundProcess::pid))
        Q_EMIT runningChanged();
}

/// systemd tries only once, but a mount stays busy until its killed users have ended, and somebody
/// may start a unit again before the driver has seen it stop.
void SystemdDriver::retryStop()
{
    if (std::exchange(m_isStopRetryDue, true))
        return;
    // A fence kills other units, but it can only wait for an unmount.
    const bool isUrgent = m_killWithin < kKillWithin && isMountUnit(own().unit);
    QTimer::singleShot(isUrgent ? kLookAgainAfter : kPulseInAction, this, m_inStep.whileOn([this] {
        m_isStopRetryDue = false;
        askToStop();
    }));
}

void SystemdDriver::addRunning(guard::FencePlan &plan) const
{
    for (const FoundProcess &client : m_mountClients)
        plan.killProcess(client.pid, client.startTicks);
}

bool SystemdDriver::addFence(guard::FencePlan &plan, const Activation & /*activation*/) const
{
    m_planned = m_units;
    return addUnitFence(plan, config(), m_units);
}

} // namespace clustd::drivers
