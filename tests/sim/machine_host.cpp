// What a daemon stands on: its disk, the service that it runs, and its guard.

#include "election/mutation.h"
#include "sim/machine.h"
#include "sim/sim_cluster.h"

#include <algorithm>

namespace clustd::sim {

using namespace std::chrono_literals;
using election::mutated;
using election::Mutation;

namespace {

template <typename... Handlers> struct Overloaded : Handlers...
{
    using Handlers::operator()...;
};
template <typename... Handlers> Overloaded(Handlers...) -> Overloaded<Handlers...>;

} // namespace

// ---- the disk
// ------------------------------------------------------------------------------------

void Machine::loseFile()
{
    m_cluster.say(m_index, "the state file is lost");
    if (m_file)
        m_leftover = m_file->commitment;
    m_file.reset();
    m_cluster.judge().fileChanged(m_index);
}

namespace {
/// No cluster of a run has such a low one: they are random, of 63 bits.
constexpr std::uint64_t kForeignNumber = 1;
} // namespace

bool Machine::hasFile() const
{
    return m_file && m_file->set->identity().number != kForeignNumber;
}

void Machine::takeForeignState()
{
    Random &random = m_cluster.random();
    const Term term{m_cluster.judge().highestToken().value() + random.below(1000)};
    std::vector<election::Member> members{{m_plan.id}, {NodeId{"y1"}}, {NodeId{"y2"}}};
    if (random.chance(1, 2)) {
        members.clear();
        for (std::size_t machine = 0; machine < m_cluster.size(); ++machine)
            members.push_back({m_cluster.machine(machine).id()});
    }
    m_file = election::DurableState{term, std::nullopt,
        std::make_shared<const election::VoterSet>(election::Epoch{term, 1 + random.below(50)},
            std::move(members), election::Identity{kForeignNumber, true})};
    m_cluster.say(m_index, "has the state of a machine of another cluster");
    m_cluster.judge().fileChanged(m_index);
}

void Machine::raiseStoredTerm(std::uint64_t by)
{
    if (!m_file)
        return;
    m_file->term = Term{m_file->term.value() + by};
    m_file->votedFor.reset();
    m_cluster.say(m_index, "the file now says term " + std::to_string(m_file->term.value()));
    m_cluster.judge().fileChanged(m_index);
}

void Machine::write(election::DurableWrite write)
{
    const bool isIssued = m_service && write.state.set && write.state.set->epoch() > m_setEpoch;
    if (write.state.set)
        m_setEpoch = write.state.set->epoch();
    if (isIssued)
        m_cluster.setIssued(m_index);
    if (m_writing)
        m_waitingWrite = std::move(write); // The newest of several waiting ones is enough.
    else
        beginWrite(std::move(write));
}

void Machine::beginWrite(election::DurableWrite write)
{
    m_writing = std::move(write);
    Random &random = m_cluster.random();
    const Weather &weather = m_cluster.network().weather;
    const bool isSlow
        = weather.slowWritePermille != 0 && random.chance(weather.slowWritePermille, 1000);
    const Duration span = random.upTo(isSlow ? weather.slowWriteMax : weather.writeMax);
    callDaemon(span, [this] { finishWrite(); });
    const Duration patience = std::max<Duration>(m_timing.failoverWithin, 1s);
    if (span > patience)
        callDaemon(patience, [this] { tellPolicy(mastership::StorageChanged{"a write hangs"}); });
}

void Machine::finishWrite()
{
    const election::DurableWrite done = std::move(*m_writing);
    m_writing.reset();
    m_file = done.state;
    m_cluster.judge().stored(m_index, done.state, m_cluster.now());
    if (m_waitingWrite) {
        beginWrite(std::move(*m_waitingWrite));
        m_waitingWrite.reset();
    }
    tellPolicy(mastership::StorageChanged{});
    step(election::Persisted{done.write});
}

// ---- the service
// ---------------------------------------------------------------------------------

void Machine::order(const election::ServiceCommand &command)
{
    using Kind = election::ServiceCommand::Kind;
    Random &random = m_cluster.random();
    const Term token = command.token;
    switch (command.kind) {
    case Kind::Start: {
        m_deadline = command.deadline;
        m_startDue = token;
        m_cluster.judge().leased(m_index, token, m_clock.when(command.deadline), m_cluster.now());
        tellGuard(guard::PlanGiven{token, command.deadline});
        if (mutated(Mutation::NoGuard))
            callDaemon(0ns, [this, token] { onPlanHeld(token); });
        // M2
        const Duration left = command.deadline - m_timing.fence - localNow();
        callDaemon(m_clock.trueSpan(left), [this, token] {
            if (m_startDue == token)
                step(election::FenceNow{"the guard does not take the plan"});
        });
        return;
    }
    case Kind::Reassert:
        return;
    case Kind::Suspend:
        return suspendService(token);
    case Kind::Resume:
        return resumeService(token);
    case Kind::Stop:
    case Kind::Fence: {
        m_ordered = Ordered::Kill;
        const Duration span = command.kind == Kind::Fence
            // M3: SIGKILL after D/4 at the latest.
            ? fenceSpan(m_timing.fence * 3 / 10)
            : random.upTo(m_cluster.plan().serviceStopMax);
        const std::uint64_t action = ++m_serviceAction;
        m_startDue.reset();
        const bool isInOrder = command.kind == Kind::Stop;
        callDaemon(m_service ? span : random.upTo(1ms), [this, action, token, isInOrder] {
            if (action != m_serviceAction)
                return;
            if (isInOrder && isServing() && keepsData())
                m_cluster.data()->shutDown(m_index);
            endService();
            m_cluster.judge().unleased(m_index);
            tellGuard(guard::StoppedSaid{token});
            tellPolicy(mastership::ServiceEnded{});
            step(election::ServiceStopped{token});
        });
        return;
    }
    }
}

/// M2: nothing starts that would have to stop at once.
void Machine::onPlanHeld(Term token)
{
    if (m_startDue != token || localNow() >= m_deadline - m_timing.fence)
        return;
    m_startDue.reset();
    startService(token);
}

void Machine::startService(Term token)
{
    m_cluster.say(m_index, "drivers are told to start, token " + std::to_string(token.value()));
    m_service = token;
    m_ordered = Ordered::Run;
    m_cluster.judge().activated(m_index, token, m_cluster.now());
    if (keepsData())
        m_cluster.data()->promote(m_index, token);
    const std::uint64_t action = ++m_serviceAction;
    callDaemon(m_cluster.random().upTo(m_cluster.plan().serviceStartMax), [this, action, token] {
        if (action == m_serviceAction)
            endStart(token, false);
    });
}

void Machine::endService()
{
    if (!m_service)
        return;
    m_cluster.say(m_index, "everything has stopped");
    m_service.reset();
    m_isUp = false;
    m_isHelperUp = false;
    m_probation.endTrial();
    m_isServiceFrozen = false;
    m_ordered = Ordered::Run;
    m_plansUnconfirmed = 0;
    reportSuspendable();
    m_cluster.judge().inactivated(m_index, m_cluster.now());
}

/// A3: within @p longest of this machine's clock, unless a run says otherwise.
Duration Machine::fenceSpan(Duration longest)
{
    return isStopHeld() ? m_nextFence : m_cluster.random().upTo(m_clock.trueSpan(longest));
}

// ---- the guard
// -----------------------------------------------------------------------------------

void Machine::tellGuard(const guard::GuardEvent &event)
{
    if (!m_guard || mutated(Mutation::NoGuard))
        return;
    guard::GuardEvent told = event;
    if (mutated(Mutation::GuardLate)) {
        const Duration late = m_timing.fence * 2;
        std::visit(Overloaded{[&](guard::PlanGiven &given) { given.deadline += late; },
                       [&](guard::DeadlineGiven &given) { given.deadline += late; }, [](auto &) {}},
            told);
    }
    perform(m_guard->step(told, localNow()));
    if (m_guard)
        scheduleLook();
}

void Machine::scheduleLook()
{
    const Instant look = m_guard->nextLook(localNow());
    if (look == kNever)
        return;
    const TrueTime at = std::max(m_clock.when(look), m_cluster.now());
    if (at >= m_lookAt)
        return;
    m_lookAt = at;
    callGuard(at - m_cluster.now(), [this] {
        m_lookAt = kNoTime;
        tellGuard(guard::Look{
            m_guard->isActing() && (m_awaitsSystemd || mutated(Mutation::RunningServiceExcused))});
    });
}

void Machine::perform(guard::GuardAction action)
{
    using guard::GuardAction;
    switch (action) {
    case GuardAction::None:
        return;
    case GuardAction::ConfirmPlan:
        if (m_plansUnconfirmed > 0) {
            callGuard(m_cluster.random().upTo(kPipeMax), [this] {
                m_plansUnconfirmed -= std::min(m_plansUnconfirmed, 1U);
                thawIfGuarded();
            });
            return;
        }
        callDaemon(m_cluster.random().upTo(kPipeMax),
            [this, token = *m_guard->token()] { onPlanHeld(token); });
        return;
    case GuardAction::KillChildAndFence:
        m_cluster.say(m_index, "guard: kills the daemon and carries out the plan");
        // Not in the middle of a step of that daemon: it is another process.
        callGuard(0ns, [this] { beginGuardFence(); });
        return;
    case GuardAction::FenceAgain:
        return;
    case GuardAction::LastResort:
        callGuard(0ns, [this] { takeLastResort("guard"); });
        return;
    case GuardAction::RestartChild:
        callGuard(m_cluster.random().upTo(kRestartMax), [this] { startDaemon(); });
        return;
    }
}

/// G5
void Machine::takeLastResort(const char *who)
{
    if (mutated(Mutation::NoLastResort))
        return;
    m_cluster.say(m_index, std::string(who) + ": not everything stopped by the deadline, reset");
    powerOff();
    const Duration within = m_timing.failoverWithin;
    m_cluster.after(within * 2 + m_cluster.random().upTo(within), [this] { powerOn(); });
}

void Machine::beginGuardFence()
{
    endDaemon();
    noteDeadIncarnation();
    m_ordered = Ordered::Kill;
    const Duration span
        = m_service ? fenceSpan(m_timing.fence * 48 / 100) : m_cluster.random().upTo(1ms);
    m_fenceEndsAt = m_cluster.now() + span;
    callGuard(span, [this, span] {
        m_nextFence = {};
        m_fenceEndsAt = kNoTime;
        endService();
        // G14: now and then, systemd answers only after the deadline.
        m_awaitsSystemd = m_guard->isActive() && span.count() % 16 == 1;
        if (!m_awaitsSystemd)
            return tellGuard(guard::FenceEnded{true});
        callGuard(m_timing.fence, [this] {
            m_awaitsSystemd = false;
            tellGuard(guard::FenceEnded{true});
        });
    });
}

} // namespace clustd::sim
