#include "sim/machine.h"

#include "election/mutation.h"
#include "sim/sim_cluster.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace clustd::sim {

using namespace std::chrono_literals;
using election::MachineRole;
using election::mutated;
using election::Mutation;

Machine::Machine(SimCluster &cluster, std::size_t index, const MachinePlan &plan)
    : m_cluster(cluster)
    , m_index(index)
    , m_plan(plan)
    , m_clock(Instant(std::chrono::hours(24 * 1000) + Duration(cluster.random().below(1U << 30U))),
          plan.driftPpm)
    , m_configuration(cluster.plan().file())
    , m_timingOfFile(plan.timing)
    , m_timing(plan.timing)
{
    m_settings.priority = plan.priority;
    m_fileNamesRegister
        = cluster.plan().family == Family::Register && !cluster.plan().beginsWithVotes;
    if (cluster.plan().hasData() && plan.role == election::MachineRole::Voter && !plan.dataFrom)
        takeData();
}

std::string Machine::describe() const
{
    if (!m_isPowered || !m_daemon)
        return m_isPowered ? "no daemon" : "no power";
    const election::View v = view();
    std::string text = m_isFrozen ? "paused, " : m_isHung ? "hung, " : "";
    constexpr std::array kRoleNames{"follower", "pre-candidate", "candidate", "master"};
    text += std::string(kRoleNames.at(std::size_t(v.role))) + ", term "
        + std::to_string(v.term.value());
    if (v.set) {
        text += ", set " + std::to_string(v.set->epoch().term.value()) + "."
            + std::to_string(v.set->epoch().n) + " {";
        for (const election::Member &member : v.set->members())
            text += " " + member.id.value() + (member.isWitness ? "(w)" : "");
        text += " }";
    }
    text += v.isEligible ? ", eligible" : ", not eligible: " + v.whyNotEligible;
    if (v.isRecovering) {
        text += ", waits for";
        for (const NodeId &id : v.waitingFor)
            text += " " + id.value();
    }
    return text;
}

Instant Machine::localNow() const
{
    return m_clock.at(m_cluster.now());
}

election::View Machine::view() const
{
    return m_daemon->view(localNow());
}

bool Machine::hasRenewedSince(TrueTime time) const
{
    if (!isWell() || !m_guard || m_guard->isActing())
        return false;
    const std::optional<Instant> until = view().leaseUntil;
    return until && *until - m_timing.lease >= m_clock.at(time);
}

// ---- power, guard and daemon
// ---------------------------------------------------------------------

void Machine::powerOn()
{
    if (m_isPowered || m_isUnplugged)
        return;
    m_isPowered = true;
    ++m_boots;
    m_cluster.say(m_index, "power on");
    startGuard();
    startDaemon();
}

void Machine::powerOff()
{
    if (!m_isPowered)
        return;
    m_cluster.say(m_index, "power off");
    if (m_isFrozen) {
        m_isFrozen = false;
        m_cluster.judge().thawed(m_index, true, m_cluster.now());
    }
    m_isPowered = false;
    endDaemon();
    endService();
    m_guard.reset();
    ++m_guardIncarnation;
    m_memory.reset();
    m_twin.reset();
    m_postponed.clear();
    m_deadIncarnations
        .clear(); // An incarnation before a reboot is not known to be dead by its plan file.
}

void Machine::shutDown()
{
    m_cluster.say(m_index, "clean shutdown");
    callDaemon(0ns, [this] {
        tellPolicy(mastership::Leaving{});
        askHandOver({++m_requests, election::HandOverReason::Shutdown, {}, true});
        powerOffWhenInactive();
    });
}

void Machine::powerOffWhenInactive()
{
    // The delay decides whether the machine still votes for its successor.
    callDaemon(m_cluster.random().upTo(m_timing.heartbeat), [this] {
        if (m_daemon->situation().phase == election::Phase::None && !m_writing)
            powerOff();
        else
            powerOffWhenInactive();
    });
}

void Machine::startGuard()
{
    ++m_guardIncarnation;
    m_lookAt = kNoTime;
    m_fenceEndsAt = kNoTime;
    m_awaitsSystemd = false;
    m_timing = m_timingOfFile;
    m_usesRegister = m_fileNamesRegister;
    m_guard.emplace(m_timing.fence);
}

void Machine::startDaemon(bool goesOn)
{
    Random &random = m_cluster.random();
    ++m_process;
    if (!goesOn) {
        reloadState();
        if (m_hasDataInFile)
            takeData();
        m_node = {m_plan.id, Incarnation((random.next() >> 1U) | 1U)};
        m_memory.reset();
        m_twin.reset();
    }
    m_isDoomed = goesOn && m_cluster.network().weather.deathOneIn != 0 && random.chance(1, 4);
    m_diesAfterAnswer = false;
    m_isHung = false;
    m_wakeAt = kNoTime;
    m_wakeWanted = kNever;
    m_cachedNow.reset();
    m_policy.emplace(mastership::MastershipPolicy::Options{m_settings, true});
    m_policyEvents.clear();
    m_policyWakeAt = kNoTime;
    m_wantedHandOvers.clear();
    m_lastPhase = election::Phase::None;

    election::Options options;
    options.self = m_node;
    options.timing = m_timing;
    options.stored = m_file;
    options.leftover = m_leftover;
    if (m_usesRegister) {
        if (m_register == nullptr)
            m_register = m_cluster.sharedRegister();
        options.registerKey = m_register->identity.key;
        options.registerEndpoints = m_register->identity.endpoints;
    }
    options.cleanStop = m_cleanStop;
    if (goesOn) // As bytes, in which the processes hand it on.
        options.resumed = election::IncarnationMemory::decode(m_memory->encode());
    options.wanted = wanted();
    options.machine = m_policy->self();
    options.random = Random(random.next());
    options.isPaused = m_isPaused;
    options.trace = m_cluster.plan().isTracing;
    m_cluster.say(m_index,
        !m_file ? "daemon starts without a state file"
                : (goesOn ? "another process goes on, term " : "daemon starts, term ")
                + std::to_string(m_file->term.value()));
    m_daemon = m_usesRegister ? makeRegisterElection(std::move(options), localNow())
                              : makeElectionEngine(std::move(options), localNow());
    m_cluster.network().incarnationBegan(m_index, m_node.incarnation);
    step(election::Timeout{});
    tellPolicy(mastership::TimePassed{});
    if (goesOn) { // It knows which former incarnations are dead.
        m_leftToRenew = m_deadline - m_timing.fence / 2 - localNow();
        callDaemon(random.upTo(kPipeMax), [this] {
            findService();
            if (m_service && keepsData())
                step(m_replication);
        });
        return;
    }
    const std::vector<Incarnation> dead = m_deadIncarnations;
    if (!dead.empty())
        m_cluster.judge().unleased(m_index);
    for (const Incarnation one : dead)
        step(election::FormerIncarnationDead{one});
}

/// The daemon is gone, however; what it had told to start runs on.
void Machine::endDaemon()
{
    if (!m_daemon)
        return;
    m_cluster.network().incarnationEnded(m_index);
    if (mutated(Mutation::TwoGoOn))
        m_twin = std::move(m_daemon);
    m_daemon.reset();
    m_policy.reset();
    m_isHung = false;
    ++m_serviceAction;
    std::erase_if(m_postponed, [](const Item &item) { return item.level == Level::Daemon; });
    // The rename may have happened or not; nobody knows.
    if (m_writing && m_cluster.random().chance(1, 2)) {
        m_file = m_writing->state;
        m_cluster.judge().stored(m_index, *m_file, m_cluster.now());
    }
    m_writing.reset();
    m_waitingWrite.reset();
}

void Machine::noteDeadIncarnation()
{
    m_memory.reset(); // Nobody goes on as an incarnation that is said to be dead.
    m_deadIncarnations.push_back(m_node.incarnation);
    if (m_deadIncarnations.size() > 4)
        m_deadIncarnations.erase(m_deadIncarnations.begin());
}

void Machine::killDaemon(bool goesOn)
{
    if (!m_daemon)
        return;
    m_cluster.say(m_index, "SIGKILL to the daemon");
    endDaemon();
    if (m_guard && !mutated(Mutation::NoGuard)) {
        // G9: no daemon takes over a suspended service.
        if (goesOn && m_ordered != Ordered::Suspend)
            replaceDaemon();
        else
            tellGuard(guard::ChildDied{});
    } else if (m_guard) {
        callGuard(m_cluster.random().upTo(kRestartMax), [this] { startDaemon(); });
    }
}

/// G8: a death is treated as a hang, so the guard's deadline stands. Only where nobody can go on is
/// it told that its child has died.
void Machine::replaceDaemon()
{
    const std::string refusal
        = m_memory ? goOnRefusal(*m_memory, m_file, m_timing) : "it had remembered nothing";
    if (!refusal.empty()) {
        m_cluster.say(m_index, "nobody can go on as that incarnation: " + refusal);
        tellGuard(guard::ChildDied{});
        return;
    }
    callGuard(m_cluster.random().upTo(kRestartMax), [this, process = m_process] {
        // Unless the guard has acted meanwhile.
        if (m_memory && process == m_process)
            startDaemon(true);
    });
}

bool Machine::diesInThisStep()
{
    const unsigned oneIn = m_isDoomed ? 4 : m_cluster.network().weather.deathOneIn;
    return oneIn != 0 && m_cluster.random().chance(1, oneIn);
}

void Machine::killGuard()
{
    if (!m_guard || !m_daemon || m_isHung || isStopHeld())
        return;
    m_cluster.say(m_index, "SIGKILL to the guard");
    m_guard.reset();
    ++m_guardIncarnation;
    callDaemon(m_cluster.random().upTo(kPipeMax),
        [this] { step(election::FenceNow{"the guard is gone"}); });
    managerEndsAll();
}

void Machine::killBoth()
{
    if (!m_guard || isStopHeld())
        return;
    m_cluster.say(m_index, "SIGKILL to guard and daemon");
    m_guard.reset();
    ++m_guardIncarnation;
    endDaemon();
    managerEndsAll();
}

/// G6: the fencer kills what is left and carries out the plan; the service manager starts anew.
void Machine::managerEndsAll()
{
    Random &random = m_cluster.random();
    m_ordered = Ordered::Kill;
    const Duration within = m_clock.trueSpan(m_timing.fence / 2);
    const Duration killAt = random.upTo(within / 2);
    callGuard(killAt, [this] {
        endDaemon();
        noteDeadIncarnation();
    });
    // What the guard's fence had begun to kill dies as it would have.
    const TrueTime stoppedAt = m_cluster.now() + killAt + random.upTo(within - killAt);
    callGuard(std::min(stoppedAt, std::max(m_fenceEndsAt, m_cluster.now())) - m_cluster.now(),
        [this] { endService(); });
    // A machine that was paused may have no time left for all that.
    const TrueTime deadline = m_service && !m_isServiceFrozen ? m_clock.when(m_deadline) : kNoTime;
    if (deadline < stoppedAt)
        callGuard(std::max(deadline, m_cluster.now()) - m_cluster.now(), [this] {
            if (m_service)
                takeLastResort("fencer");
        });
    callGuard(within + random.upTo(kRestartMax), [this] {
        startGuard();
        startDaemon();
    });
}

void Machine::hang(bool isNoticed)
{
    if (!m_daemon || m_isHung)
        return;
    m_cluster.say(m_index, "SIGSTOP to the daemon");
    m_isHung = true;
    m_stalledSince = m_cluster.now();
    if (!isNoticed)
        return;
    const Duration pings = m_timing.heartbeat;
    callGuard(pings + m_cluster.random().upTo(pings), [this, process = m_process] {
        if (m_isHung && process == m_process)
            killDaemon();
    });
}

void Machine::unhang()
{
    if (!m_isHung)
        return;
    m_cluster.say(m_index, "SIGCONT to the daemon");
    m_isHung = false;
    if (m_isFrozen)
        return;
    if (mutated(Mutation::CachedNow))
        m_cachedNow = m_clock.at(m_stalledSince);
    std::vector<Item> postponed;
    postponed.swap(m_postponed);
    for (const Item &item : postponed)
        m_cluster.scheduler().repost(item);
    if (m_cachedNow)
        callDaemon(0ns, [this] { m_cachedNow.reset(); });
}

void Machine::freeze()
{
    if (!m_isPowered || m_isFrozen)
        return;
    m_cluster.say(m_index, "the machine is paused");
    m_isFrozen = true;
    if (!m_isHung)
        m_stalledSince = m_cluster.now();
    m_cluster.judge().frozen(m_index);
}

void Machine::thaw()
{
    if (!m_isFrozen)
        return;
    m_cluster.say(m_index, "the machine is resumed");
    m_isFrozen = false;
    const bool isOverdue = localNow() >= m_deadline;
    m_cluster.judge().thawed(m_index, isOverdue, m_cluster.now());
    if (m_guard && m_guard->isActive())
        tellGuard(guard::Look{});
    if (mutated(Mutation::CachedNow) && !m_isHung)
        m_cachedNow = m_clock.at(m_stalledSince);
    std::vector<Item> kept;
    for (const Item &item : m_postponed) {
        if (m_isHung && item.level == Level::Daemon)
            kept.push_back(item);
        else
            m_cluster.scheduler().repost(item);
    }
    m_postponed = std::move(kept);
    if (m_cachedNow)
        callDaemon(0ns, [this] { m_cachedNow.reset(); });
}

void Machine::perform(const Item &item)
{
    // What was sent to an incarnation may reach it in another process: a voter may have held it
    // back.
    const std::uint64_t incarnation = item.level == Level::Guard ? m_guardIncarnation
        : item.kind == Item::Kind::Deliver                       ? m_node.incarnation.value()
                                                                 : m_process;
    const bool isVoid = !m_isPowered || item.incarnation != incarnation
        || (item.level == Level::Daemon && !m_daemon);
    const bool isStalled = m_isFrozen || (item.level == Level::Daemon && m_isHung);
    if (!isVoid && isStalled) {
        m_postponed.push_back(item);
        return;
    }
    switch (item.kind) {
    case Item::Kind::Call: {
        const Scheduler::Call call = m_cluster.scheduler().takeCall(item.slot);
        if (!isVoid)
            call();
        return;
    }
    case Item::Kind::Deliver: {
        InFlight message = m_cluster.scheduler().takeMessage(item.slot);
        if (isVoid)
            return;
        if (m_twin && !m_writing && m_cluster.random().chance(1, 2))
            std::swap(m_daemon, m_twin);
        step(
            election::Received{std::move(message.from), message.asked, std::move(message.message)});
        return;
    }
    case Item::Kind::Wake:
        if (isVoid || item.at < m_wakeAt)
            return; // A sooner one was posted since.
        m_wakeAt = kNoTime;
        if (localNow() < m_wakeWanted)
            scheduleWake(m_wakeWanted);
        else
            step(election::Timeout{});
        return;
    }
}

// ---- the daemon
// ----------------------------------------------------------------------------------

void Machine::callDaemon(Duration after, std::function<void()> call)
{
    m_cluster.scheduler().postCall(
        m_cluster.now() + after, Level::Daemon, m_index, m_process, std::move(call));
}

void Machine::callGuard(Duration after, std::function<void()> call)
{
    m_cluster.scheduler().postCall(
        m_cluster.now() + after, Level::Guard, m_index, m_guardIncarnation, std::move(call));
}

void Machine::step(const election::Event &event)
{
    if (!m_daemon)
        return; // It died in the step before.
    m_cluster.countEvent();
    // As the daemon's runner: deadlines first, by the clock alone, then the word of a stall.
    const Instant now = m_cachedNow.value_or(localNow());
    if (m_wakeWanted != kNever && now - m_wakeWanted > m_timing.heartbeat) {
        election::Effects late = m_daemon->step(election::Timeout{}, now);
        m_wakeWanted = kNever;
        carryOut(late);
        callDaemon(0ns, [this] { tellPolicy(mastership::Stalled{}); });
        if (!m_daemon)
            return;
    }
    election::Effects effects = m_daemon->step(event, now);
    carryOut(effects);
}

/// In the order that the daemon's runner keeps. The process may die before each of these acts.
void Machine::carryOut(election::Effects &effects)
{
    const std::uint64_t process = m_process;
    for (const election::TraceLine &line : effects.trace)
        m_cluster.say(m_index, line.text);
    std::size_t actsLeft = std::numeric_limits<std::size_t>::max();
    if (diesInThisStep())
        actsLeft = m_cluster.random().below(4 + effects.deadlines.size() + effects.send.size());
    const auto dies = [this, &actsLeft] {
        if (actsLeft-- > 0)
            return false;
        killDaemon();
        return true;
    };

    const bool isLate = mutated(Mutation::RememberedTooLate);
    if (effects.remember && !isLate) {
        if (dies())
            return;
        m_memory = std::move(effects.remember);
    }
    if (effects.persist) {
        if (dies())
            return;
        write(std::move(*effects.persist));
    }
    for (const election::DeadlineMoved &moved : effects.deadlines) {
        if (dies())
            return;
        m_cluster.judge().leased(
            m_index, moved.token, m_clock.when(moved.deadline), m_cluster.now());
        m_deadline = moved.deadline;
        if (!m_isServiceFrozen || m_ordered == Ordered::Resume)
            tellGuard(guard::DeadlineGiven{moved.token, moved.deadline, m_isSuspendable});
        thawIfGuarded();
        if (m_policy->isUnconfirmed())
            tellPolicy(mastership::LeaseRenewed{moved.deadline - m_timing.lease});
    }
    for (election::Envelope &envelope : effects.send) {
        if (dies())
            return;
        if (m_diesAfterAnswer && std::holds_alternative<election::HeartbeatAck>(envelope.message))
            actsLeft = 0;
        const auto to = m_cluster.indexOf(envelope.to.machine);
        if (to)
            m_cluster.network().send(
                m_index, m_node, *to, envelope.to.incarnation, std::move(envelope.message));
        else if (m_cluster.toStranger)
            m_cluster.toStranger(m_index, envelope);
    }
    if (effects.call) {
        if (dies())
            return;
        m_register->call(m_index, m_process, *effects.call);
    }
    if (effects.publish)
        m_register->publish(m_index, m_node, *effects.publish);
    if (dies())
        return;
    if (effects.remember && isLate)
        m_memory = std::move(effects.remember);
    for (const election::ServiceCommand &command : effects.service)
        order(command);
    if (effects.isDataWanted)
        readData();
    if ((m_settings.isDataDue && !m_daemon->situation().master)
        || (m_policy->refusesFirstStart() && m_daemon->situation().term > Term{}))
        tellPolicy(mastership::TimePassed{});
    if (m_daemon && m_cluster.data())
        m_cleanStop = m_daemon->situation().cleanStop;
    if (m_cluster.data())
        updateDatabase();
    if (effects.moveCancelled)
        setDeparting(false);
    if (effects.approval)
        m_approval = std::move(effects.approval);
    for (const election::Answer &answer : effects.answers) {
        m_cluster.say(m_index,
            "hand-over asked: " + (answer.accepted ? "accepted" : "refused, " + answer.why));
        m_answers.push_back(answer);
        if (const auto wanted = m_wantedHandOvers.extract(answer.request)) {
            callDaemon(0ns, [this, answer, wanted = wanted.mapped()] {
                tellPolicy(mastership::HandOverAnswered{
                    wanted.reason, wanted.to, answer.accepted, answer.why});
            });
        }
    }
    for (const election::Notice &notice : effects.notices) {
        if (notice.kind == EventKind::MasterElected && notice.node == m_plan.id)
            m_cluster.judge().won(m_index, notice.node, notice.term, m_cluster.now());
        if (notice.kind == EventKind::QuorumRegained)
            callDaemon(0ns, [this] { tellPolicy(mastership::QuorumRegained{}); });
        m_cluster.noticed(m_index, notice);
    }
    if (m_daemon && m_daemon->situation().phase != m_lastPhase) {
        m_lastPhase = m_daemon->situation().phase;
        callDaemon(0ns, [this] { tellPolicy(mastership::TimePassed{}); });
    }
    if (effects.foreignState) {
        m_cluster.say(m_index, *effects.foreignState + " -> the state is set aside");
        callDaemon(0ns, [this] {
            killDaemon(false);
            loseFile();
        });
    }
    // An order of this step may have ended the incarnation: the guard's look killed it.
    if (m_daemon && m_process == process)
        scheduleWake(effects.wakeAt);
}

void Machine::scheduleWake(Instant wakeAt)
{
    m_wakeWanted = wakeAt;
    if (wakeAt == kNever)
        return;
    const TrueTime at = m_clock.when(wakeAt);
    if (at >= m_wakeAt)
        return; // The posted one comes first and looks again.
    m_wakeAt = std::max(at, m_cluster.now()) + m_cluster.timerJitter();
    m_cluster.scheduler().postWake(m_wakeAt, m_index, m_process);
}

void Machine::linkUp(Incarnation incarnation, const election::NodeIncarnation &peer)
{
    if (!m_daemon || incarnation != m_node.incarnation)
        return;
    callDaemon(0ns, [this, peer] { step(election::PeerUp{peer}); });
}

election::WantedChanged Machine::wanted() const
{
    election::WantedChanged wanted;
    std::vector<election::Member> members;
    wanted.role = MachineRole::Standby;
    for (const auto &[id, role] : m_configuration) {
        if (id == m_plan.id)
            wanted.role = role;
        else
            wanted.others.push_back(id);
        if (role != MachineRole::Standby)
            members.push_back({id, role == MachineRole::Witness});
    }
    std::sort(members.begin(), members.end(),
        [](const election::Member &a, const election::Member &b) { return a.id < b.id; });
    wanted.complete = !m_hasUnknownId;
    if (wanted.complete)
        wanted.wanted = std::move(members);
    return wanted;
}

void Machine::setFile(MachineFile file)
{
    m_configuration = std::move(file);
    if (!m_daemon)
        return;
    m_cluster.say(m_index, "reload");
    callDaemon(0ns, [this] { step(wanted()); });
}

void Machine::setMaintenance(bool isOn)
{
    m_settings.maintenance = isOn;
    m_cluster.say(m_index, isOn ? "maintenance on" : "maintenance off");
    if (!m_daemon)
        return;
    callDaemon(0ns, [this] { tellPolicy(m_settings); });
    if (isOn)
        handOver(std::nullopt, election::HandOverReason::Maintenance);
}

void Machine::setPaused(bool isPaused)
{
    m_isPaused = isPaused;
    m_settings.isPaused = isPaused;
    if (m_daemon)
        callDaemon(0ns, [this, isPaused] {
            tellPolicy(m_settings);
            step(election::PauseChanged{isPaused});
        });
}

void Machine::handOver(std::optional<NodeId> to, election::HandOverReason reason, bool acceptsLoss)
{
    if (!m_daemon)
        return;
    callDaemon(0ns, [this, to = std::move(to), reason, acceptsLoss] {
        askHandOver({++m_requests, reason, to, true, false, acceptsLoss,
            localNow() + election::kSuccessorTimeout});
    });
}

void Machine::adopt(std::vector<NodeId> gone)
{
    if (m_daemon)
        callDaemon(0ns, [this, gone = std::move(gone)] { step(election::Adopted{gone}); });
}

void Machine::acceptLoss()
{
    const Duration span = m_timing.failoverWithin * 10;
    if (m_daemon)
        callDaemon(0ns, [this, span] { step(election::LossAccepted{localNow() + span}); });
}

} // namespace clustd::sim
