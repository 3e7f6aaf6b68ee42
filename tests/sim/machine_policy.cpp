// The policy of the role, and the service as it sees it.

#include "sim/machine.h"
#include "sim/sim_cluster.h"
#include "storage/failure_span.h"

#include <algorithm>
#include <utility>

namespace clustd::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char *kDriver = "service";
constexpr const char *kHelper = "helper";

/// Of a service that starts and does not last: well below what proves one (R5).
constexpr Duration kLastsMax = 2s;
/// A moment that has passed without an act comes again.
constexpr int kWakesInVainMost = 100;
/// `timeouts.start` where the file does not name it.
constexpr Duration kStartMost = 30s;

} // namespace

/// As the daemon's runner: what is told while another event is under way comes after it.
void Machine::tellPolicy(mastership::PolicyEvent event)
{
    m_policyEvents.push_back(std::move(event));
    if (m_isPolicyStepping)
        return;
    m_isPolicyStepping = true;
    while (!m_policyEvents.empty() && m_daemon) {
        const mastership::PolicyEvent next = std::move(m_policyEvents.front());
        m_policyEvents.pop_front();
        const Instant now = m_cachedNow.value_or(localNow());
        carryOut(m_policy->step(next, {m_daemon->situation(), m_daemon->succession(now)}, now));
    }
    m_isPolicyStepping = false;
}

/// The election hears of it after the step under way.
void Machine::carryOut(const mastership::Actions &actions)
{
    if (actions.self)
        callDaemon(0ns, [this, self = *actions.self] { step(self); });
    if (actions.fence)
        callDaemon(0ns, [this, fence = *actions.fence] { step(fence); });
    for (const mastership::AlarmChange &change : actions.alarms)
        m_cluster.say(m_index, (change.isRaised ? "alarm: " : "alarm cleared ") + change.text);
    if (actions.isUnhealthy)
        noteUnhealthy();
    if (actions.takesData && !keepsData()) {
        takeData();
        if (m_service)
            m_cluster.data()->promote(m_index, *m_service);
        tellPolicy(m_settings);
    }
    for (const mastership::ServiceOrder &order : actions.orders) {
        switch (order.kind) {
        case mastership::ServiceOrder::Kind::CleanUp:
            callDaemon(m_cluster.random().upTo(m_service ? m_timing.heartbeat : 1ms), [this] {
                // Nothing of a previous run may be left when this one takes part.
                if (m_daemon->situation().phase == election::Phase::None)
                    endService();
                tellPolicy(mastership::CleanUpEnded{true, {}});
            });
            break;
        case mastership::ServiceOrder::Kind::Restart:
            for (const std::string &driver : order.drivers)
                driver == kDriver ? restartService() : restartHelper();
            break;
        case mastership::ServiceOrder::Kind::StopAgain:
            break;
        }
    }
    for (const mastership::HandOverWanted &wanted : actions.handOvers) {
        const std::uint64_t request = ++m_requests;
        m_wantedHandOvers[request] = wanted;
        callDaemon(0ns, [this, request, wanted] {
            askHandOver({request, wanted.reason, wanted.to, false, false, false,
                localNow() + election::kSuccessorTimeout});
        });
    }
    schedulePolicy(actions.wakeAt);
}

void Machine::schedulePolicy(Instant wakeAt)
{
    if (wakeAt == kNever)
        return;
    const bool isDue = wakeAt <= localNow() + Duration(1);
    m_wakesInVain = isDue ? m_wakesInVain + 1 : 0;
    if (m_wakesInVain > kWakesInVainMost)
        m_cluster.judge().report(
            0, m_cluster.now(), id().value() + " wakes again and again, and does nothing");
    const TrueTime at = std::max(m_clock.when(wakeAt), m_cluster.now()) + m_cluster.timerJitter();
    if (at >= m_policyWakeAt)
        return; // The posted one comes first and looks again.
    m_policyWakeAt = at;
    callDaemon(at - m_cluster.now(), [this, at] {
        if (at != m_policyWakeAt)
            return;
        m_policyWakeAt = kNoTime;
        tellPolicy(mastership::TimePassed{});
    });
}

/// As the daemon's settings keep it: for a time that grows.
void Machine::noteUnhealthy()
{
    m_settings.wasUnhealthyLately = true;
    tellPolicy(m_settings);
    const unsigned times = ++m_timesUnhealthy;
    m_cluster.after(storage::failureSpan(int(times)), [this, times] {
        if (times != m_timesUnhealthy)
            return;
        m_settings.wasUnhealthyLately = false;
        if (m_daemon)
            callDaemon(0ns, [this] { tellPolicy(m_settings); });
    });
}

void Machine::prefer(std::int64_t priority, std::optional<Duration> failback)
{
    m_settings.priority = priority;
    m_settings.failback = failback;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

// ---- the service

void Machine::hear(const election::Event &event)
{
    if (m_usesRegister)
        step(event);
}

void Machine::addData()
{
    m_hasDataInFile = true;
    m_cluster.say(m_index, "its file has the database");
    for (std::size_t other = 0; other < m_cluster.size(); ++other) {
        const Machine &machine = m_cluster.machine(other);
        if (machine.plan().dataFrom && !machine.m_hasDataInFile)
            return;
    }
    // Each hears of the last one at another moment.
    for (std::size_t other = 0; other < m_cluster.size(); ++other) {
        Machine &machine = m_cluster.machine(other);
        m_cluster.after(m_cluster.random().upTo(m_timing.heartbeat), [&machine] {
            machine.m_settings.isDataDue = machine.m_hasDataInFile && !machine.keepsData();
            if (machine.m_daemon)
                machine.callDaemon(0ns, [&machine] { machine.tellPolicy(machine.m_settings); });
        });
    }
}

void Machine::takeData()
{
    m_settings.data = election::DataRules{true, 0, kDataDirectory};
    m_settings.isDataDue = false;
}

/// D2: what the copy holds is found out a little later than it is asked for.
void Machine::readData()
{
    static constexpr Duration kQueryMax = 5ms;
    Random &random = m_cluster.random();
    callDaemon(random.upTo(kQueryMax), [this, askedAt = localNow()] {
        if (!m_cluster.data()->knowsPosition(m_index))
            return;
        const ReplicatedData::Copy copy = m_cluster.data()->read(m_index);
        callDaemon(m_cluster.random().upTo(kQueryMax), [this, copy, askedAt] {
            step(election::DataRead{copy.position, copy.isWhole, askedAt, copy.origin,
                copy.isReplicating, copy.generation, copy.history, copy.markedTenure});
        });
    });
}

/// The runner remembers it for the next daemon.
void Machine::tellReplication(election::ReplicationSeen seen)
{
    m_replication = std::move(seen);
    callDaemon(1ms, [this, said = m_replication] { step(said); });
}

void Machine::endStart(Term token, bool isRestart)
{
    if (!isRestart)
        endHelperStart(false);
    if (m_fitness == Fitness::DoesNotStart || m_fitness == Fitness::Hangs) {
        failService("it does not start", false);
        return;
    }
    if (m_fitness != Fitness::Rejects) {
        m_checkResult = {.passedIn = token.value()};
    } else if (!isRejectionTolerated(token)) {
        failService("its check gets 404", false);
        return;
    }
    m_isUp = true;
    m_cluster.say(m_index, "the service is up");
    reportSuspendable();
    dieSoonIfUnfit();
    if (isRestart)
        tellPolicy(mastership::DriverRecovered{kDriver});
    // Said once; a mandate that is past Starting does not mind.
    step(election::ServiceStarted{token});
    tellPolicy(mastership::ServiceChecked{});
}

/// Records a 404 from the check, and applies R7.
bool Machine::isRejectionTolerated(Term token)
{
    m_checkResult.rejection = 404;
    m_checkResult.rejectedIn = token.value();
    std::vector<drivers::CheckResult> successors;
    for (const election::Successor &successor : m_daemon->succession(localNow())) {
        for (std::size_t other = 0; other < m_cluster.size(); ++other) {
            if (m_cluster.machine(other).id() == successor.id)
                successors.push_back(m_cluster.machine(other).m_checkResult);
        }
    }
    return mastership::shouldMasterTolerate(m_checkResult, successors, false);
}

void Machine::dieSoonIfUnfit()
{
    if (m_fitness != Fitness::Dies)
        return;
    callDaemon(m_cluster.random().upTo(kLastsMax), [this, action = m_serviceAction] {
        if (action == m_serviceAction && std::exchange(m_isUp, false))
            failService("it has ended", true);
    });
}

/// By another process than the one that had it started.
void Machine::findService()
{
    if (!m_service)
        return;
    if (m_isUp) {
        dieSoonIfUnfit();
        reportSuspendable();
        tellPolicy(mastership::ServiceChecked{});
    } else {
        failService("it was found stopped", true);
    }
    if (!m_isHelperUp)
        failHelper("it was found stopped", true);
}

void Machine::restartService()
{
    if (m_recovery && m_recovery->state == mastership::CrashRecovery::AwaitingRestart)
        reportRecovery(mastership::CrashRecovery::Progressing);
    if (!m_service || m_recovery)
        return;
    const Plan &plan = m_cluster.plan();
    const std::uint64_t action = ++m_serviceAction;
    const Duration ordinary = m_cluster.random().upTo(plan.serviceStopMax + plan.serviceStartMax);
    callDaemon(
        m_fitness == Fitness::Hangs ? kStartMost : ordinary, [this, action, token = *m_service] {
            if (action == m_serviceAction)
                endStart(token, true);
        });
}

void Machine::failService(const char *why, bool hadStarted)
{
    m_isUp = false;
    reportSuspendable();
    m_cluster.say(m_index, std::string("the service fails: ") + why);
    mastership::DriverFailed failure;
    failure.driver = kDriver;
    failure.why = why;
    failure.hadStarted = hadStarted;
    failure.startTook = m_cluster.plan().serviceStartMax + m_cluster.plan().serviceStopMax;
    tellPolicy(failure);
}

void Machine::setLacking(bool isLacking)
{
    if (m_daemon)
        callDaemon(0ns, [this, isLacking] {
            tellPolicy(mastership::MachineExamined{isLacking ? "something is missing" : ""});
        });
}

void Machine::setUnstatedRisk(bool hasRisk)
{
    m_settings.hasUnstatedRisk = hasRisk;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

void Machine::setDoubted(bool isDoubted)
{
    m_settings.doubt = isDoubted ? "a preflight test fails" : "";
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

void Machine::setUnchecked(bool isUnchecked)
{
    m_settings.isUnchecked = isUnchecked;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

void Machine::setLosses(election::LossFindings findings, election::LossKinds accepted)
{
    m_lossFindings = std::move(findings);
    m_acceptedLosses = accepted;
}

void Machine::askHandOver(const election::HandOverAsked &asked)
{
    if (election::judgeLosses({asked.reason, m_acceptedLosses}, m_lossFindings).allowsMove())
        return step(asked);
    m_cluster.say(m_index, "the move would lose data -> refuse");
    m_wantedHandOvers.erase(asked.request);
}

void Machine::switchOverIgnoringPreflight(const NodeId &to)
{
    callDaemon(0ns, [this, to] {
        step(election::HandOverAsked{.request = ++m_requests,
            .to = to,
            .byPerson = true,
            .waitUntil = localNow() + election::kSuccessorTimeout,
            .ignoresPreflight = true});
    });
}

void Machine::setChecks(const mastership::ChecksJudged &judged)
{
    if (m_daemon)
        callDaemon(0ns, [this, judged] { tellPolicy(judged); });
}

void Machine::breakService()
{
    if (!m_daemon || !m_isUp)
        return;
    callDaemon(0ns, [this] {
        if (std::exchange(m_isUp, false))
            failService("it has ended", true);
    });
}

void Machine::crashDatabase(bool hasExited, Duration timeout)
{
    using mastership::CrashRecovery;
    m_recovery = {hasExited ? CrashRecovery::AwaitingRestart : CrashRecovery::Progressing, timeout};
    callDaemon(0ns, [this, recovery = *m_recovery] {
        mastership::CopiesReported copies{
            m_replication.number, {}, {}, m_replication.rule.requiredAckCount};
        for (const NodeId &machine : m_replication.whole)
            copies.whole.push_back(machine.value());
        tellPolicy(copies);
        tellPolicy(recovery);
        failService("it has crashed", true);
    });
}

void Machine::reportRecovery(mastership::CrashRecovery state)
{
    m_recovery->state = state;
    callDaemon(0ns, [this, recovery = *m_recovery] { tellPolicy(recovery); });
}

void Machine::finishRecovery()
{
    m_recovery.reset();
    callDaemon(0ns, [this] {
        if (m_service && m_ordered == Ordered::Run)
            endStart(*m_service, true);
        tellPolicy(mastership::CrashRecoveryReported{});
    });
}

void Machine::setFitness(Fitness fitness)
{
    m_fitness = fitness;
    m_cluster.say(m_index,
        fitness == Fitness::Works       ? "the service can run"
            : fitness == Fitness::Dies  ? "the service does not last"
            : fitness == Fitness::Hangs ? "the service hangs"
                                        : "the service cannot run");
    if (fitness != Fitness::Works)
        breakService();
}

// ---- a driver that nobody waits for

void Machine::endHelperStart(bool isRestart)
{
    if (m_probation.isHeldBack() && m_probation.isExcused(false))
        return;
    if (!m_isHelperAble || m_probation.isHeldBack()) {
        failHelper("it does not start", false);
        return;
    }
    m_isHelperUp = true;
    m_probation.recordStart();
    m_probation.setWorking(true, localNow());
    if (isRestart)
        tellPolicy(mastership::DriverRecovered{kHelper});
}

void Machine::restartHelper()
{
    const Plan &plan = m_cluster.plan();
    callDaemon(m_cluster.random().upTo(plan.serviceStopMax + plan.serviceStartMax),
        [this, token = m_service] {
            if (token && token == m_service)
                endHelperStart(true);
        });
}

void Machine::failHelper(const char *why, bool hadStarted)
{
    m_isHelperUp = false;
    m_cluster.say(m_index, std::string("the helper fails: ") + why);
    mastership::DriverFailed failure;
    failure.driver = kHelper;
    failure.why = why;
    failure.hadStarted = hadStarted;
    m_probation.setWorking(false, localNow());
    failure.movesRole = m_isHelperVital && !m_probation.isExcused(true);
    tellPolicy(failure);
}

void Machine::addVitalHelper(bool keepsService, bool isStopBroken)
{
    m_isHelperVital = true;
    m_isHelperUp = false;
    m_probation = {keepsService, m_service.has_value()};
    if (isStopBroken)
        m_probation.holdBack();
    else
        m_probation.recordStopped(false);
    if (m_service)
        callDaemon(0ns, [this] { endHelperStart(false); });
}

void Machine::restartHelperWithService(bool isAble)
{
    m_isHelperAble = isAble;
    m_isHelperUp = false;
    m_probation.setWorking(false, localNow());
    restartHelper();
}

void Machine::breakHelper(bool isAble)
{
    m_isHelperAble = isAble;
    if (m_daemon)
        callDaemon(0ns, [this] {
            if (std::exchange(m_isHelperUp, false))
                failHelper("it has ended", true);
        });
}

void Machine::setGuardSilent(bool isSilent)
{
    if (m_daemon)
        callDaemon(
            0ns, [this, isSilent] { tellPolicy(mastership::GuardSilenceChanged{isSilent}); });
}

} // namespace clustd::sim
