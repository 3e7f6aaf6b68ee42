#include "drivers/exec/exec_driver.h"

#include "drivers/contract/driver_type.h"
#include "drivers/processes/check_processes.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/process_table.h"
#include "guard/cgroup_kill.h"
#include "guard/process_scan.h"
#include "util/duration_text.h"
#include "util/log_categories.h"

#include <algorithm>
#include <csignal>
#include <limits>

#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kProbeInterval = 200ms;
constexpr int kNamedMax = 16; ///< Processes in the guard's plan; of its 64 steps
constexpr int kKillPassesMax = 4;
constexpr int kLastLooks = 50;
constexpr unsigned kLastLookMicroseconds = 4000;
const QString kJobAlarm = u"job-ended"_s;
constexpr std::chrono::seconds kDaemonizeDelayMax{10};

} // namespace

ExecDriver::ExecDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_processes(this->scope(), this->config().name,
          this->scope().usesCgroups ? DriverCgroup(this->scope().cgroupName(this->config().name))
                                    : DriverCgroup())
    , m_watch(m_processes, this)
    , m_action(this)
    , m_checkProbe(this)
    , m_strays(*this)
    , m_secondCopy(*this, [this] { return secondCopyProbe(); }, {})
    , m_probeTimer(this)
{
    connect(&m_watch, &ProcessWatch::changed, this, [this] {
        m_left.assign(m_watch.found().begin(), m_watch.found().end());
        Q_EMIT runningChanged();
    });
    connect(&m_watch, &ProcessWatch::emptied, this, [this] {
        const QString why = u"all processes of the service have ended"_s;
        if (own().check.isEmpty() && hasCheck())
            Q_EMIT ended(why, m_lastLine); // Its addresses know nothing of that.
        else
            Q_EMIT inDoubt(why, m_lastLine);
    });
    connect(&m_checkProbe, &ServiceProbe::commandStarted, this, [this](pid_t session) {
        m_processes.noteSession(session);
        m_watch.setPassing(session);
    });
    connect(&m_checkProbe, &ServiceProbe::commandEnded, this, [this](pid_t session) {
        m_processes.forgetSession(session);
        m_watch.setPassing(0);
    });
    connect(&m_checkProbe, &ServiceProbe::output, this, [this](const QString &line) {
        qCDebug(lcOutput).noquote() << this->config().name + u": check: "_s + line;
        Q_EMIT checkOutput(line);
    });
    m_probeTimer.setSingleShot(true);
}

ExecDriver::~ExecDriver()
{
    m_action.forget();
    if (m_service)
        m_service->disconnect(this);
    if (m_isLeft)
        return;
    m_processes.kill(DriverProcesses::Reach::Descendants);
    // A few milliseconds as a rule; what bears SIGKILL is left to the guard.
    for (int i = 0;
         i < kLastLooks && !m_processes.find(DriverProcesses::Reach::Descendants).isEmpty(); ++i) {
        ::usleep(kLastLookMicroseconds);
        m_processes.kill(DriverProcesses::Reach::Descendants);
    }
    delete m_job;
    m_service.reset();
    m_processes.cgroup().remove();
}

bool ExecDriver::hasCheck() const
{
    return !own().check.isEmpty() || !own().fenceAddresses.empty();
}

// ---- actions

void ExecDriver::start(const Activation &activation, Done done)
{
    if (!isSupervisor()) {
        runCommand(own().start, "start", activation,
            {config().timeouts.start, kTerminateGrace, kKillWithin}, std::move(done));
        return;
    }
    beginAction(std::move(done));
    m_isStopping = false;
    m_lastLine.clear();
    m_probeFailure.clear();
    startService(activation);
}

bool ExecDriver::keepRunningAfterFailedStart()
{
    // A promotable service that has not confirmed its role must not keep running.
    return m_service && isProbed() && config().runOn != RunOn::Promotable;
}

std::chrono::milliseconds ExecDriver::probeInterval() const
{
    return kProbeInterval;
}

void ExecDriver::runCommand(const Command &command, const char *action,
    const Activation &activation, const CommandLimits &limits, Done done)
{
    beginAction(std::move(done));
    m_isStopping = false;
    m_lastLine.clear();
    m_isHalfStarted = true;
    const bool mayHaveRun = std::exchange(m_mayRun, true);
    runJob(command, action, activation, limits, [this, mayHaveRun](const Outcome &outcome) {
        m_isHalfStarted = !outcome.isOk;
        m_mayRun = mayHaveRun || !m_isRefused;
        if (!isSupervisor()) {
            m_processes.adoptStrays(m_startTicks);
            m_watch.begin();
            if (!outcome.isOk)
                m_watch.end(); // Of what has failed, no end is news.
        }
        finish(outcome);
    });
    m_startTicks = DriverProcesses::startTicks(m_job->sessionId());
}

void ExecDriver::stop(const Activation &activation, Done done)
{
    beginAction(std::move(done));
    m_isStopping = true;
    const Duration within = config().timeouts.stop;
    if (isSupervisor()) {
        const bool isAsked = own().stopSignal != 0 && m_service;
        if (isAsked)
            m_service->signalGroup(own().stopSignal);
        startSweep({.terminateFor = within,
                       .killWithin = kKillWithin,
                       .isExpected = true,
                       .isAsked = isAsked},
            Outcome::ok());
        return;
    }
    stopByCommand("stop", activation, {within, kTerminateGrace, kKillWithin});
}

void ExecDriver::stopByCommand(
    const char *action, const Activation &activation, const CommandLimits &limits)
{
    std::function<void()> onceMore;
    if (m_isHalfStarted && !m_processes.find(DriverProcesses::Reach::Descendants).isEmpty())
        onceMore = [=, this] { stopByCommand(action, activation, limits); };
    const Instant end = clusterNow() + limits.within;
    runJob(own().stop, action, activation, limits, [=, this](const Outcome &told) {
        const Outcome outcome = m_isRefused && !m_mayRun ? Outcome::ok() : told;
        // A stop command need not wait for what it has told to end, so that is given the rest.
        const bool isPatient = outcome.isOk && limits.grace > Duration::zero();
        const Duration left = std::max(end - clusterNow(), Duration::zero());
        startSweep(
            {.terminateFor = isPatient ? left : Duration::zero(), .killWithin = limits.killWithin},
            outcome, onceMore);
    });
}

void ExecDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    beginAction(std::move(done));
    m_isStopping = true;
    if (isSupervisor()) {
        startSweep(
            {.terminateFor = within / 2, .killWithin = within / 2 + killWithin, .isExpected = true},
            Outcome::ok());
        return;
    }
    stopByCommand("fence", activation, {within, Duration::zero(), killWithin});
}

void ExecDriver::sweep(Duration killWithin, Done done)
{
    beginAction(std::move(done));
    m_isStopping = true;
    startSweep({.killWithin = killWithin, .reach = DriverProcesses::Reach::Machine}, Outcome::ok());
}

void ExecDriver::check(const Activation &activation, Done then)
{
    m_secondCopy.end();
    const bool isReplica = config().runOn == RunOn::Promotable && !activation.isOfMaster();
    const Done done = [this, isReplica, then = std::move(then)](const Outcome &outcome) {
        then(outcome.isOk && !isReplica ? checkAddresses() : outcome);
    };
    if (own().check.isEmpty())
        return reportLater(done);
    const Duration within = config().timeouts.check;
    if (!own().check.address.isEmpty()) {
        m_checkProbe.start(own().check, {}, within, withToleratedStatus(done));
        return;
    }
    m_checkProbe.start(
        own().check, spec(own().check.command, "check", activation, within), within, done);
}

/// What is stopped and still has one of its addresses is alive.
Outcome ExecDriver::checkAddresses()
{
    if (own().fenceAddresses.empty() || (m_isStopping && !own().check.isEmpty()))
        return Outcome::ok();
    const std::vector<InterfaceAddress> there = addressesThere(own().fenceAddresses);
    if (m_isStopping)
        return there.empty() ? Outcome::failed(u"no fence address is present"_s) : Outcome::ok();
    QStringList gone;
    for (const InterfaceAddress &one : m_added) {
        if (std::find(there.begin(), there.end(), one) == there.end())
            gone += u"%1 is no longer on %2"_s.arg(one.address, one.interface);
    }
    if (!gone.isEmpty())
        return Outcome::failed(gone.join(u", "_s) + u": another program has removed it"_s);
    m_added = there;
    return Outcome::ok();
}

void ExecDriver::interruptCheck()
{
    m_checkProbe.cutShort();
}

void ExecDriver::cutShort()
{
    const QString why = u"was interrupted"_s;
    interruptCheck();
    if (!m_action.isOn())
        return;
    if (m_job)
        m_job->cutShort(why);
    else if (m_sweep)
        m_sweep->cutShort(why);
    else
        finishLater(Outcome::failed(u"start "_s + why));
}

void ExecDriver::killNow()
{
    if (isSupervisor()) {
        m_processes.cgroup().kill(); // G15: it can be frozen only before any other signal.
        if (m_service)
            m_service->signalGroup(SIGKILL);
        DriverProcesses::signal(m_processes.findOutsideCgroup(), SIGKILL);
    } else {
        const pid_t command = m_job && m_isFenceJob ? m_job->sessionId() : 0;
        if (const QByteArray cgroup = m_processes.cgroup().path(); !cgroup.isEmpty())
            guard::killCgroupOnce(
                cgroup.constData(), {std::numeric_limits<quint64>::max(), command});
        for (int pass = 0; pass < kKillPassesMax; ++pass) {
            QList<FoundProcess> found = processesLeft();
            found.removeIf([command](const FoundProcess &one) {
                const std::optional<guard::ProcessStat> process = guard::readProcessStat(one.pid);
                return !process || process->isEnding || guard::isDescendant(*process, command);
            });
            if (found.isEmpty())
                break;
            DriverProcesses::signal(found, SIGKILL);
        }
    }
    for (const QString &fault : removeAddresses(killedAddresses()))
        qCWarning(lcDrivers).noquote() << config().name + u": "_s + fault;
}

StopCommandOwner ExecDriver::stopCommandOwner() const
{
    return isSupervisor() ? StopCommandOwner::Nobody : StopCommandOwner::Runner;
}

Result<QList<QByteArray>> ExecDriver::cgroupsToFreeze() const
{
    if (m_processes.cgroup().path().isEmpty())
        return fail(ErrorCode::System, {}, u"clustd cannot create a cgroup (v2) for the service"_s);
    if (!m_processes.cgroup().isPopulated())
        return fail(ErrorCode::System, {}, u"the service's cgroup has no process"_s);
    return QList{m_processes.cgroup().path()};
}

/// A login through PAM, as by `su`, moves a process into another cgroup.
Outcome ExecDriver::suspend()
{
    QList<FoundProcess> outside = m_processes.findOutsideCgroup();
    // Checks run outside the cgroup, so what they have left behind cannot be frozen.
    for (const FoundProcess &process : std::as_const(outside)) {
        if (isCheckProcess(process.pid))
            DriverProcesses::signal({process}, SIGKILL);
    }
    outside.removeIf([this](const FoundProcess &process) {
        return isHelper(process) || isCheckProcess(process.pid) || isKilled(process.pid)
            || DriverProcesses::isGone(process.pid, process.startTicks);
    });
    return outside.isEmpty()
        ? Outcome::ok()
        : Outcome::failed(toText(outside) + u" runs outside the service's cgroup"_s);
}

// ---- commands

ChildSpec ExecDriver::spec(
    const Command &command, const char *action, const Activation &activation, Duration within)
{
    ChildSpec result = commandSpec(*this, action, activation, within, own().env, own().account);
    result.argv = command.argv;
    if (m_processes.cgroup().create())
        result.cgroup = m_processes.cgroup().path();
    complete(result, action, within);
    return result;
}

void ExecDriver::runJob(const Command &command, const char *action, const Activation &activation,
    const CommandLimits &limits, Done then)
{
    m_job = new CommandRun(this);
    m_isFenceJob = limits.grace == Duration::zero();
    // G18: a stop command is told the deadline of the fence, but only its own timeout ends it.
    CommandLimits enforced = limits;
    if (QLatin1StringView(action) == "fence"_L1)
        enforced.within = std::max(limits.within, config().timeouts.stop);
    m_job->start(spec(command, action, activation, limits.within), QString::fromLatin1(action),
        enforced, [this, run = m_job, then = std::move(then)](const Outcome &outcome) {
            m_isRefused = run->isStillborn() || isRefusal(run->exitCode());
            run->deleteLater();
            m_job = nullptr;
            then(outcome);
        });
    m_processes.noteSession(m_job->sessionId());
    if (OutputReader *output = m_job->output())
        connect(output, &OutputReader::line, this, &ExecDriver::onLine);
}

void ExecDriver::startService(const Activation &activation)
{
    m_isStarting = true;
    m_justStarted.setRemainingTime(kDaemonizeDelayMax);
    m_service = std::make_unique<ChildProcess>();
    connect(m_service.get(), &ChildProcess::executed, this,
        [this, activation] { onServiceExecuted(activation); });
    connect(m_service.get(), &ChildProcess::ended, this, &ExecDriver::onServiceEnded);
    const Result<void> started
        = m_service->start(spec(own().run, "start", activation, config().timeouts.start));
    if (!started) {
        m_service.reset();
        finishLater(Outcome::failed(u"start: "_s + started.error().text()));
        return;
    }
    m_processes.noteSession(m_service->sessionId());
    m_serviceOutput = new OutputReader(m_service->takeOutput(), this);
    connect(m_serviceOutput, &OutputReader::line, this, &ExecDriver::onLine);
    m_action.limit(config().timeouts.start, [this] { onStartLate(); });
}

void ExecDriver::onStartLate()
{
    const Duration within = config().timeouts.start;
    if (isGettingOn()) {
        m_action.limit(within, [this] { onStartLate(); });
        return;
    }
    interruptCheck();
    const QString late = u"start took longer than %1"_s.arg(durationText(timerSpan(within)));
    finish(Outcome::failed(
        m_probeFailure.isEmpty() ? late : late + u": "_s + m_probeFailure, m_lastLine));
}

void ExecDriver::onServiceExecuted(const Activation &activation)
{
    const pid_t leader = m_service->sessionId();
    m_left = {{leader, leader, DriverProcesses::startTicks(leader), {}}};
    Q_EMIT runningChanged();
    if (!m_isStarting)
        return;
    if (!isProbed()) {
        finish(Outcome::ok());
        return;
    }
    connect(&m_probeTimer, &QTimer::timeout, this, [this, activation] { probe(activation); });
    probe(activation);
}

void ExecDriver::probe(const Activation &activation)
{
    checkStart(activation, [this](const Outcome &outcome) {
        if (!m_isStarting)
            return;
        if (outcome.isOk) {
            finish(Outcome::ok());
            return;
        }
        m_probeFailure = outcome.why;
        m_lastLine = outcome.output;
        m_probeTimer.start(probeInterval());
    });
}

void ExecDriver::onServiceEnded(const ChildEnd &end)
{
    if (m_serviceOutput)
        m_serviceOutput->drain();
    m_service.release()->deleteLater();
    m_left.clear();
    QString why = end.text();
    // The advice names keys that the derived drivers do not have.
    const bool mayHaveDaemonized = config().type->name() == u"exec"
        && (m_isStarting || (!m_justStarted.hasExpired() && !isPaused()));
    if (end.isOk() && !m_isStopping && mayHaveDaemonized
        && !m_processes.find(DriverProcesses::Reach::Descendants).isEmpty())
        why += u" and left processes behind, so it seems to go into the background; remedy: keep "
               u"it in the foreground, or use 'start' and 'stop' instead of 'run'"_s;
    if (m_isStarting) {
        interruptCheck();
        finish(Outcome::failed(u"start: "_s + why, m_lastLine));
    } else if (m_isStopping) {
        if (m_sweep)
            m_sweep->lookNow();
    } else if (own().mayBeJob && end.isOk() && !isPaused()
        && m_processes.find(DriverProcesses::Reach::Descendants).isEmpty()) {
        Q_EMIT alarmed(kJobAlarm,
            u"the program exited with code 0 and will not run again here. For a recurring job, use "
            u"a timer: 'type: systemd' with 'unit: NAME.timer'. To restart a service that exits "
            u"with code 0, add 'restarts: 3 in 60s'"_s);
    } else {
        Q_EMIT ended(why, m_lastLine);
    }
}

// ---- ends

void ExecDriver::startSweep(
    const ProcessSweep::Limits &limits, const Outcome &soFar, const std::function<void()> &onceMore)
{
    m_sweep = new ProcessSweep(m_processes, config().name, this);
    m_sweep->start(limits, [this, soFar, onceMore](const Outcome &outcome) {
        std::exchange(m_sweep, nullptr)->deleteLater();
        if (outcome.isOk)
            m_isHalfStarted = false;
        m_mayRun = m_mayRun && !(outcome.isOk && soFar.isOk);
        if (outcome.isOk && onceMore) {
            onceMore();
            return;
        }
        QStringList faults;
        if (!soFar.isOk)
            faults += soFar.why;
        if (outcome.isOk) {
            m_left.clear();
            m_processes.cgroup().remove();
        } else {
            faults += outcome.why;
        }
        faults += removeAddresses(own().fenceAddresses); // What `stop` should have taken away
        if (faults.isEmpty()) {
            m_strays.begin(own().fenceAddresses,
                [this] { return removeAddresses(own().fenceAddresses).join(u"; "_s); });
            m_secondCopy.begin();
        }
        finish(
            faults.isEmpty() ? Outcome::ok() : Outcome::failed(faults.join(u"; "_s), soFar.output));
    });
}

void ExecDriver::finish(const Outcome &outcome)
{
    m_isStarting = false;
    m_probeTimer.stop();
    m_probeTimer.disconnect(this);
    if (outcome.isOk && !m_isStopping)
        m_added = addressesThere(own().fenceAddresses);
    m_action.answer(outcome);
}

void ExecDriver::finishLater(const Outcome &outcome)
{
    m_action.later([this, outcome] { finish(outcome); });
}

void ExecDriver::beginAction(Done done)
{
    m_action.begin(std::move(done));
    if (isSupervisor())
        Q_EMIT alarmed(kJobAlarm, {});
    m_watch.end();
    m_strays.end();
    m_secondCopy.end();
    m_added.clear();
}

void ExecDriver::onLine(const QString &line)
{
    m_lastLine = line;
    Q_EMIT output(line);
}

void ExecDriver::addRunning(guard::FencePlan &plan) const
{
    for (const FoundProcess &process : m_left) {
        if (process.pid == process.group)
            plan.killGroup(process.group);
    }
    // Those whose group has lost its leader one by one, as far as there is room.
    int named = 0;
    for (const FoundProcess &process : m_left) {
        const bool hasLeader = std::any_of(m_left.begin(), m_left.end(),
            [&process](const FoundProcess &other) { return other.pid == process.group; });
        if (!hasLeader && named++ < kNamedMax)
            plan.killProcess(process.pid, process.startTicks);
    }
}

} // namespace clustd::drivers
