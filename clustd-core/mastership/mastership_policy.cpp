#include "mastership/mastership_policy.h"

#include "election/mutation.h"

#include <algorithm>
#include <utility>

namespace clustd::mastership {

using namespace std::chrono_literals;
using election::HandOverReason;
using election::Phase;

namespace {

/// What is not certain, or was refused, is tried again after so long.
constexpr Duration kAgainAfter = 10s;
/// A stop command that is known not to work.
constexpr Duration kStopAgainAfter = 60s;
/// A hand-over that was refused may be possible a moment later.
constexpr Duration kAskAgainAfter = 1s;
/// Of a plan that the guard refused.
constexpr Duration kRefusalShown = 1min;
/// A preferred machine's time is counted by looking at it this often.
constexpr Duration kFailbackLook = 1s;
/// When a pause ends, some drivers put right by themselves what somebody has changed, and some find
/// that it was started by hand. What they do not is restarted.
constexpr Duration kRestartAfterPause = 1s;

constexpr const char *kHeld = "; the cluster is paused -> no restart until 'clustd resume'";

} // namespace

MastershipPolicy::MastershipPolicy(Options options)
    : m_settings(options.settings)
    , m_hasQuorum(options.hasQuorum)
    , m_hasWatchdog(options.hasWatchdog)
{
}

Actions MastershipPolicy::step(const PolicyEvent &event, const Outlook &outlook, Instant now)
{
    m_actions = {};
    m_now = std::max(m_now, now);
    m_outlook = &outlook;
    std::visit([this](const auto &what) { on(what); }, event);
    if (outlook.situation.term > Term{} && !mutated(election::Mutation::ExistingClusterRefused))
        m_isExistingCluster = true;
    if (m_now >= m_refusedUntil)
        m_refusedUntil = kNever;
    if (m_now >= m_refusalShownUntil)
        setAlarm(PolicyAlarm::GuardRefused, {});
    m_areCommitsAtRisk = m_crashRecovery.areCommitsAtRisk(outlook.situation);
    m_service.setAwaitedRecovery(m_crashRecovery.awaited(outlook, m_now), m_now);
    considerCleanUp();
    considerService();
    considerGuardAndStorage();
    considerChecks();
    considerFailback();
    considerData();
    if (election::SelfChanged self = this->self(); self != m_told) {
        m_told = self;
        m_actions.self = std::move(self);
    }
    m_actions.wakeAt = nextDeadline();
    m_outlook = nullptr;
    return std::move(m_actions);
}

election::SelfChanged MastershipPolicy::self() const
{
    election::SelfChanged self;
    self.maintenance = m_settings.maintenance;
    // R12: an unhealthy master would complete a pending move without comparing positions (M7).
    self.unhealthy = m_service.isFailing() && !m_areCommitsAtRisk;
    self.priority = m_settings.priority;
    self.data = m_settings.data;
    self.isDataLate = m_settings.isDataLate;
    self.isReplicaRunning = m_settings.isReplicaRunning;
    self.isDeparting = m_settings.isDeparting;
    self.isRestartDue = m_settings.isRestartDue;
    // The guard must confirm the plan before a thaw.
    self.isSuspendable = m_isSuspendable && !m_isGuardSilent;
    self.service = m_service.record();
    self.service.wasUnhealthyLately = m_settings.wasUnhealthyLately;
    self.service.isDoubted = !m_settings.doubt.empty();
    self.service.isUnchecked = m_settings.isUnchecked;
    if (!m_lacks.empty() || m_settings.isMountPending
        || (!m_checks.arePassing && !mutated(election::Mutation::FailedCheckOverlooked)))
        self.service.lastRun = election::LastRun::CannotStart;
    if (m_isLeaving)
        self.barred = "leaving";
    else if (m_isGuardSilent)
        self.barred = "the guard does not respond";
    else if (!m_isClean)
        self.barred = "clustd is still checking for services left from a previous run";
    else if (m_refusedUntil != kNever)
        self.barred = "the guard does not accept the fence plan";
    else if (!m_storageTrouble.empty())
        self.barred = "its state directory is not writable";
    else if (m_settings.isDataDue)
        self.barred = "it is switching to a newly configured database";
    else if (m_settings.lacksDrivers)
        self.barred = "witness";
    else if (refusesFirstStart())
        self.barred = "its configuration makes no choice about a known risk";
    return self;
}

bool MastershipPolicy::refusesFirstStart() const
{
    return m_settings.hasUnstatedRisk && !m_isExistingCluster
        && !mutated(election::Mutation::UnstatedRiskStarts);
}

/// R17: data that a master has written to outlive the loss of every state directory.
void MastershipPolicy::on(const DataReported &event)
{
    if (event.read.position.token > Term{})
        m_isExistingCluster = true;
}

bool MastershipPolicy::isLeading() const
{
    const Phase phase = m_outlook->situation.phase;
    return phase == Phase::Starting || phase == Phase::Active;
}

// ---- the service

void MastershipPolicy::on(const ServiceReport &report)
{
    std::visit([this](const auto &what) { on(what); }, report);
}

void MastershipPolicy::on(const DriverFailed &event)
{
    const bool isLeading = m_outlook->situation.phase != Phase::None;
    m_service.noteFailed(event, isLeading ? m_outlook->situation.token : Term{}, m_now);
}

void MastershipPolicy::on(const RoleSettings &event)
{
    // Whoever ends a maintenance has put the machine right, or believes so.
    if (m_settings.maintenance && !event.maintenance)
        m_service.forgive();
    if (m_settings.isPaused && !event.isPaused)
        m_restartFrom = m_now + kRestartAfterPause;
    m_areFindingsStale = (m_settings.maintenance || m_areFindingsStale) && event.isUnchecked;
    m_settings = event;
}

void MastershipPolicy::on(const MachineExamined &event)
{
    if (event.lacks.empty())
        m_refuted.clear();
    // What was missing is back, so a failure from that time says nothing about the next start.
    if (event.lacks.empty() && !m_lacks.empty())
        m_service.forgive();
    m_lacks = event.lacks == m_refuted ? std::string() : event.lacks;
    m_lacksRemedy = event.remedy;
    m_lackingDrivers = event.drivers;
    m_service.noteExamined(!m_lacks.empty());
}

void MastershipPolicy::on(const ServiceEnded &)
{
    m_service.noteEnded();
    m_stopPause.reset();
    m_refusal.clear();
}

/// R1 to R4. A person who said 'leave' or a fence under way come first.
void MastershipPolicy::considerService()
{
    const Phase phase = m_outlook->situation.phase;
    if (m_stopPause.takeEnd(m_now))
        order(ServiceOrder::Kind::StopAgain);
    if (phase == Phase::Active) {
        m_service.noteActive(m_outlook->situation.token, m_now);
        // It works here, so the examination was wrong.
        if (!m_lacks.empty() && m_service.record().workedIn == m_outlook->situation.token) {
            const std::string refuted = m_lacks;
            on(MachineExamined{});
            m_refuted = refuted;
        }
    }
    m_handOverBackOff.update(m_outlook->situation, m_service.isFailing(), m_now);
    if (isLeading())
        m_handOverBackOff.updateVoters(m_outlook->successors, m_now);
    if (mayRestart())
        restartOrMove();
    tellServiceAlarms();
}

bool MastershipPolicy::mayRestart() const
{
    return (!m_settings.isPaused && m_now >= m_restartFrom)
        || mutated(election::Mutation::PauseUnheeded);
}

/// R14. While the service works, M7 keeps the master from moving to a replica that lacks data.
std::vector<election::Successor> MastershipPolicy::dueSuccessors() const
{
    return m_service.isFailing() ? m_handOverBackOff.due(m_outlook->successors, m_now)
                                 : m_outlook->successors;
}

void MastershipPolicy::restartOrMove()
{
    const Phase phase = m_outlook->situation.phase;
    if (phase == Phase::Active || phase == Phase::Starting) {
        const ServiceWatch::Decision decision
            = m_service.decide(dueSuccessors(), !m_isLeaving && !isUnconfirmed(), m_now);
        m_actions.isUnhealthy = decision.isUnhealthy;
        if (!decision.restart.empty() && !m_isLeaving)
            order(ServiceOrder::Kind::Restart, decision.restart);
        if (decision.handOver)
            handOver(decision.handOver->reason, decision.handOver->to);
    } else if (phase == Phase::None && !m_isLeaving) {
        if (std::vector<std::string> drivers = m_service.restartOutsideRole(m_now);
            !drivers.empty())
            order(ServiceOrder::Kind::Restart, std::move(drivers));
    }
}

std::string MastershipPolicy::whyServiceStays() const
{
    if (!m_refusal.empty())
        return "failover is not possible: " + m_refusal;
    if (m_outlook->successors.empty())
        return "no other machine can run the service now";
    if (dueSuccessors().size() < m_outlook->successors.size())
        return "a failover did not succeed, probably because a replica lacks the newest data";
    return "the service also failed on all eligible machines";
}

void MastershipPolicy::tellServiceAlarms()
{
    // A missing prerequisite usually explains a failed test too.
    const std::string &obstacle = m_lacks.empty() ? m_settings.doubt : m_lacks;
    // Whoever works on a machine may take things away from it.
    setAlarm(PolicyAlarm::CannotServe,
        obstacle.empty() || m_settings.maintenance || m_areFindingsStale
            ? std::string()
            : "cannot run the service: " + obstacle,
        m_lacks.empty() ? m_settings.doubtRemedy : m_lacksRemedy,
        m_lacks.empty() ? m_settings.doubtedDrivers : m_lackingDrivers);
    const char *const readLog = "check the driver's output in the log";
    const bool isHeld = m_settings.isPaused;
    const bool isStaying = m_service.isStranded() && isLeading() && m_actions.handOvers.empty();
    const FailedDrivers &vital = m_service.vital();
    if (m_service.isFailing() && isHeld && !vital.isEmpty() && !vital.isRestarting())
        setAlarm(PolicyAlarm::ServiceUnhealthy, vital.text() + kHeld);
    else if (m_service.isFailing() && isStaying && !vital.isEmpty())
        setAlarm(PolicyAlarm::ServiceUnhealthy,
            vital.text() + "; " + whyServiceStays()
                + " -> the service is restarted here, with increasing delays",
            readLog);
    else if (!m_service.isStranded())
        setAlarm(PolicyAlarm::ServiceUnhealthy, {});
    const bool isOutsideRole = !vital.isEmpty() && !m_service.isFailing();
    const FailedDrivers &ignored = m_service.ignored();
    const FailedDrivers &aside = isOutsideRole ? vital : ignored;
    if (isHeld && !aside.isEmpty() && !aside.isRestarting()) {
        setAlarm(PolicyAlarm::ServiceIgnored, aside.text() + kHeld);
        return;
    }
    setAlarm(PolicyAlarm::ServiceIgnored,
        isOutsideRole ? vital.text()
                + " -> the driver is restarted, and other machines are preferred as the next "
                  "master"
            : ignored.isEmpty() ? std::string()
                                : ignored.text()
                + " -> the driver is restarted without a failover (it is new, or has on_failure: "
                  "ignore)",
        readLog);
}

void MastershipPolicy::on(const HandOverAnswered &event)
{
    if (event.isAccepted) {
        if (m_settings.data && m_service.isFailing())
            m_handOverBackOff.recordHandOver(m_outlook->successors, m_now);
        m_refusal.clear();
        return;
    }
    if (event.reason == HandOverReason::Unhealthy) {
        m_refusal = event.why;
        m_service.noteRefused(m_now);
    }
}

// ---- what must not run here

void MastershipPolicy::on(const CleanUpEnded &event)
{
    m_isClean = event.isClean;
    m_wasCleanedUp = true;
    const bool isStopBroken = event.isClean && !event.why.empty();
    m_cleanUpAt = !event.isClean ? m_now + kAgainAfter
        : isStopBroken           ? m_now + kStopAgainAfter
                                 : kNever;
    setAlarm(PolicyAlarm::StopBroken,
        !isStopBroken ? std::string()
                      : "a stop command fails even though nothing is running (" + event.why
                + "), so this machine could not hand the service over, or rejoin after a crash of "
                  "clustd",
        "correct the command; clustd retries it every minute. If you change the configuration "
        "file, restart clustd");
    setAlarm(PolicyAlarm::NotCleanedUp,
        event.isClean ? std::string()
                      : "a service from a previous run may still be running here (" + event.why
                + "), so this machine cannot become master",
        "stop it by hand; clustd checks again every 10 s");
}

/// After a heal it is looked for again: somebody may have started it by hand while this machine was
/// alone.
void MastershipPolicy::on(const QuorumRegained &)
{
    if (m_outlook->situation.phase == Phase::None && m_cleanUpAt == kNever)
        m_cleanUpAt = m_now;
}

/// C4: somebody may have started something here by hand. Only the first time must be: before that
/// the role could not come here on a person's word either.
bool MastershipPolicy::mayCleanUp() const
{
    return m_outlook->situation.phase == Phase::None && (!m_settings.isPaused || !m_wasCleanedUp);
}

void MastershipPolicy::considerCleanUp()
{
    if (m_now < m_cleanUpAt || !mayCleanUp())
        return;
    m_cleanUpAt = kNever;
    order(ServiceOrder::Kind::CleanUp);
}

// ---- guard and storage

/// So the guard has taken its plan.
void MastershipPolicy::on(const ServiceStarted &)
{
    m_refusedUntil = m_refusalShownUntil = kNever;
    setAlarm(PolicyAlarm::GuardRefused, {});
}

void MastershipPolicy::on(const PlanRefused &event)
{
    m_refusedUntil = m_now + kAgainAfter;
    m_refusalShownUntil = m_hasWatchdog ? kNever : m_now + kRefusalShown;
    setAlarm(PolicyAlarm::GuardRefused,
        "the guard does not accept the fence plan, so nothing starts here and this machine hands "
        "over; it retries after 10 s; if state_dir was deleted or restored, restart clustd: "
            + event.why);
    m_actions.fence = election::FenceNow{"the guard does not accept the fence plan"};
}

void MastershipPolicy::on(const drivers::SuspensionFailed &event)
{
    m_actions.fence = election::FenceNow{"the service cannot stay suspended (" + event.why + ")"};
}

void MastershipPolicy::on(const GuardSilenceChanged &event)
{
    m_isGuardSilent = event.isSilent;
    setAlarm(PolicyAlarm::GuardSilent,
        event.isSilent ? "the guard does not respond and could not fence the service, so this "
                         "machine cannot be master. If the guard process was stopped, send it "
                         "SIGCONT; otherwise restart clustd"
                       : "");
    m_askAgainAt = m_now;
}

void MastershipPolicy::on(const GuardLost &)
{
    m_isLeaving = true;
    m_actions.fence = election::FenceNow{"the guard is gone"};
}

void MastershipPolicy::on(const StorageChanged &event)
{
    m_storageTrouble = event.trouble;
    setAlarm(PolicyAlarm::StorageFails, event.trouble);
    m_askAgainAt = m_now;
}

/// Without a guard that answers the lease rests on this process alone; without storage no mandate
/// can be renewed. So the role goes to another machine while it can. With none in reach it stays:
/// nobody else could be active meanwhile.
void MastershipPolicy::considerGuardAndStorage()
{
    // R15: a fault that the disks share moves nothing, neither when it begins nor when it ends.
    const bool isOwnFault
        = !m_storageTrouble.empty() && m_canOthersElect && !m_outlook->successors.empty();
    m_storageHandOverAt
        = isOwnFault ? std::min(m_storageHandOverAt, m_now + kStorageHandOverDelay) : kNever;
    const bool isTrouble = m_isGuardSilent || !m_storageTrouble.empty();
    if (!isTrouble || m_isLeaving || m_settings.isPaused || !isLeading() || m_now < m_askAgainAt)
        return;
    m_askAgainAt = m_now + kAskAgainAfter;
    const bool isDue = m_isGuardSilent || m_now >= m_storageHandOverAt
        || mutated(election::Mutation::SharedDiskFaultMovesRole);
    if (isDue && !mutated(election::Mutation::SilentGuardKeepsRole))
        handOver(m_isGuardSilent ? HandOverReason::Unguarded : HandOverReason::Storage);
}

/// R8
void MastershipPolicy::considerChecks()
{
    m_checkBackOff.update(m_outlook->situation.master, m_checks.failedMachines, m_now);
    if (m_checks.betterMachines.empty() || m_isLeaving || m_settings.isPaused || !isLeading()
        || m_now < m_askAgainAt)
        return;
    m_askAgainAt = m_now + kAskAgainAfter;
    const std::vector<election::Successor> successors = dueSuccessors();
    const auto better = std::ranges::find_if(successors, [this](const election::Successor &one) {
        return one.isSuitable() && std::ranges::count(m_checks.betterMachines, one.id) > 0
            && m_checkBackOff.allowsMoveTo(one.id, m_now);
    });
    if (better == successors.end() || isUnconfirmed())
        return;
    handOver(HandOverReason::FailedCheck, better->id);
    // Failback would keep returning the service to this machine, so it backs off too (R6).
    const election::Situation &situation = m_outlook->situation;
    if (m_settings.failback && situation.master && m_checkBackOff.wasTried(*situation.master)
        && std::exchange(m_failbackDelayedIn, situation.token) != situation.token)
        m_actions.isUnhealthy = true;
}

/// D9: a mandate covers the data with which it was won, so others come in while there is none.
void MastershipPolicy::considerData()
{
    if (!m_settings.isDataDue || m_isLeaving)
        return;
    m_actions.takesData
        = !m_outlook->situation.master || mutated(election::Mutation::DataUnderMandate);
    if (m_actions.takesData || !isLeading() || m_settings.isPaused || m_now < m_askAgainAt)
        return;
    m_askAgainAt = m_now + kAskAgainAfter;
    handOver(HandOverReason::NewData);
}

// ---- stalls and failback

void MastershipPolicy::on(const Stalled &)
{
    if (isLeading() && m_hasQuorum)
        m_unconfirmedSince = m_now;
}

void MastershipPolicy::on(const LeaseRenewed &event)
{
    if (event.q >= m_unconfirmedSince)
        m_unconfirmedSince = kNever;
}

void MastershipPolicy::considerFailback()
{
    if (!m_settings.failback || m_isLeaving || isUnconfirmed()
        || m_outlook->situation.phase != Phase::Active) {
        m_failback.reset();
        return;
    }
    // C4: during a pause the time is only counted.
    const Duration after = m_settings.isPaused ? Duration::max() : *m_settings.failback;
    if (const auto to = m_failback.due(dueSuccessors(), m_settings.priority, after, m_now))
        handOver(HandOverReason::Failback, to);
}

// ---- out

void MastershipPolicy::setAlarm(
    PolicyAlarm alarm, std::string text, std::string remedy, std::vector<std::string> drivers)
{
    if (text.empty()) {
        if (m_raised.erase(alarm) > 0)
            m_actions.alarms.push_back({alarm, false, {}});
        return;
    }
    const AlarmChange change{alarm, true, std::move(text), std::move(remedy), std::move(drivers)};
    if (std::exchange(m_raised[alarm], change) != change)
        m_actions.alarms.push_back(change);
}

void MastershipPolicy::order(ServiceOrder::Kind kind, std::vector<std::string> drivers)
{
    m_actions.orders.push_back({kind, std::move(drivers)});
}

void MastershipPolicy::handOver(HandOverReason reason, std::optional<NodeId> to)
{
    m_actions.handOvers.push_back({reason, std::move(to)});
}

Instant MastershipPolicy::nextDeadline() const
{
    // Only what would be acted on now: a moment that has passed without an act would come again and
    // again.
    const Phase phase = m_outlook->situation.phase;
    Instant next = std::min(m_refusedUntil, m_stopPause.endsAt());
    if (mayCleanUp())
        next = std::min(next, m_cleanUpAt);
    const bool isWatched = phase == Phase::Starting || phase == Phase::Active
        || (phase == Phase::None && !m_isLeaving);
    if (isWatched && mayRestart())
        next = std::min(next, m_service.wakeAt());
    else if (isWatched && !m_settings.isPaused)
        next = std::min(next, m_restartFrom);
    if ((m_isGuardSilent || !m_storageTrouble.empty() || m_settings.isDataDue
            || !m_checks.betterMachines.empty())
        && isLeading() && !m_isLeaving && !m_settings.isPaused)
        next = std::min(next, m_askAgainAt);
    // R4, R12: no event tells the policy that another machine has been repaired.
    if ((m_service.isStranded() || m_service.isAwaitingRecovery()) && isLeading() && mayRestart())
        next = std::min(next, m_now + kAskAgainAfter);
    if (m_settings.failback && m_outlook->situation.phase == Phase::Active)
        next = std::min(next, m_now + kFailbackLook);
    return std::max(next, m_now + Duration(1));
}

} // namespace clustd::mastership
