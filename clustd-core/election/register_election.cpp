#include "election/register_election.h"

#include "election/mutation.h"
#include "election/trace_text.h"
#include "util/assert.h"

#include <algorithm>

namespace clustd::election {
namespace {

constexpr std::size_t kFleetMax = 4096;
constexpr std::size_t kDeadIncarnationsMax = 64;

/// Each is written to the register's servers and told to every other machine. That the service has
/// worked, the master alone tells: the others would all do so at once.
bool isSameStatus(const NodeStatus &a, const NodeStatus &b)
{
    ServiceRecord service = a.service;
    if (!b.master)
        service.workedIn = b.service.workedIn;
    return a.eligible == b.eligible && a.priority == b.priority && a.state == b.state
        && a.paused == b.paused && service == b.service;
}

} // namespace

RegisterElection::RegisterElection(Options options, Instant start)
    : m_self(std::move(options.self))
    , m_timing(options.timing)
    , m_registerName(std::move(options.registerName))
    , m_registerKey(std::move(options.registerKey))
    , m_registerEndpoints(std::move(options.registerEndpoints))
    , m_machine(std::move(options.machine))
    , m_wanted(std::move(options.wanted))
    , m_isPaused(options.isPaused)
    , m_isTracing(options.trace)
    , m_register(m_timing, options.random, start)
    , m_writesBefore(m_register.lastWrite())
    , m_peers(kFleetMax)
    , m_gate(options.stored)
    , m_settledAt(start + 4 * m_timing.failoverWithin)
    , m_now(start)
{
    m_memory.self = m_self;
    if (options.stored) {
        m_term = options.stored->term;
        m_votedFor = options.stored->votedFor;
        m_set = options.stored->set;
        m_commitment = options.stored->commitment;
        m_promisedUntil = start + m_commitment.promise;
    } else if (options.leftover) {
        m_commitment.elector = options.leftover->elector;
        m_commitment.endpoints = options.leftover->endpoints;
        m_highestSaid = options.leftover->formerTerm;
    }
    if (options.resumed)
        goOn(*options.resumed);
}

Effects RegisterElection::step(const Event &event, Instant now)
{
    m_now = std::max(m_now, now);
    considerLease(); // T2
    std::visit([this](const auto &what) { on(what); }, event);
    decide();
    publish();
    storeState();
    m_effects.wakeAt = nextDeadline();
    remember();
    checkInvariants();
    return std::exchange(m_effects, Effects{});
}

// ---- events
// --------------------------------------------------------------------------------------

void RegisterElection::on(const Received &event)
{
    // T4: who comes over a link may elect in another way, and is not here yet.
    if (event.asked != Incarnation{})
        return;
    const auto *status = std::get_if<NodeStatus>(&event.message);
    Peer *peer = status && event.from.machine != m_self.machine ? m_peers.add(event.from.machine)
                                                                : nullptr;
    if (!peer)
        return;
    if (peer->incarnation == Incarnation{}
        && std::ranges::count(m_commitment.others, peer->id) == 0)
        m_storePeersAt = std::min(m_storePeersAt, m_now + m_timing.promise);
    peer->incarnation = event.from.incarnation;
    peer->heardAt = m_now;
    peer->isEligible = status->eligible;
    peer->priority = status->priority;
    peer->service = status->service;
    m_peers.noteWorked(std::min(status->service.workedIn, status->term));
    if (status->term.value() <= std::max(m_term, m_highestSaid).value() + kTermJumpMax)
        m_highestSaid = std::max(m_highestSaid, status->term);
    std::erase(m_stillBound, event.from.machine);
    if (status->state == "starting") {
        m_stillBound.push_back(event.from.machine);
    } else if (m_transition && !m_transition->isOver()) {
        m_transition->noteHere(event.from.machine);
        considerTransition();
    }
}

void RegisterElection::on(const PeerExpired &event)
{
    if (Peer *peer = m_peers.find(event.machine))
        peer->incarnation = {};
    if (m_transition)
        m_transition->noteGone(event.machine);
}

void RegisterElection::on(const RegisterSeen &event)
{
    const std::optional<RegisterState> before = m_register.known();
    const bool hadValue = before.has_value();
    const bool isNews = m_register.meet(event, m_now);
    const std::optional<MasterRecord> &record = event.state.record;
    const bool isRenewal = isNews && record && !record->isReleased && before && before->record
        && before->record->holder == record->holder;
    if (!event.store.empty())
        identifyRegister(event, isRenewal);
    if (m_isForeign)
        return;
    // E9: the value may come from a backup, and only the others may know the newest term.
    if (!hadValue && record && (m_term == Term{} || record->term < m_term)
        && !mutated(Mutation::NewcomerAwaitsNoTerms))
        m_awaitsTermsUntil = m_now + m_timing.promise + m_timing.failoverWithin;
    else if (isNews && record && (!record->isReleased || record->successor))
        m_awaitsTermsUntil = Instant::min();
    followRegisterTerm();
    if (isNews && record) {
        // T4: it is renewed, so somebody is master by this register.
        if (hadValue && !record->isReleased && record->holder.machine != m_self.machine
            && m_transition && !m_transition->isOver()) {
            m_transition->end();
            considerTransition();
        }
        m_alarms.compareTimes(m_self.machine, m_timing.promise, record->holder.machine,
            record->holder == m_self ? Duration::zero() : record->promise, m_term,
            m_effects.notices);
        if (hadValue && record->successor)
            m_calledUntil = m_now + m_timing.failoverWithin;
    }
    // E1: whoever brings the news, this process sent the write, and the register has taken it.
    if (record && record->holder == m_self && !record->isReleased) {
        if (std::optional<Instant> sentAt = m_register.sentAt(record->renewal)) {
            if (mutated(Mutation::LeaseFromReceipt))
                sentAt = m_now;
            const bool isCandidacy
                = record->renewal > m_writesBefore || mutated(Mutation::LateRenewalRevives);
            if (isLeading() && record->term == m_mandate->token)
                renewLease(*sentAt);
            else if (!m_mandate && isCandidacy && event.state == m_register.known())
                win(*record, *sentAt);
        }
    }
    considerContradiction();
}

void RegisterElection::on(const Persisted &event)
{
    std::vector<Envelope> none;
    m_gate.finish(event.write, none);
}

void RegisterElection::on(const SelfChanged &event)
{
    m_machine = event;
    m_peers.noteWorked(event.service.workedIn);
}

void RegisterElection::on(const PauseChanged &event)
{
    m_isPaused = event.paused;
    m_calledUntil = Instant::min();
}

void RegisterElection::on(const FormerIncarnationDead &event)
{
    const NodeIncarnation dead{m_self.machine, event.incarnation};
    if (dead == m_self || isDead(dead))
        return;
    noteDead(dead);
    notice(EventKind::Released, m_self.machine, m_term,
        "the previous daemon on this machine has died and its services have stopped -> any lease "
        "that it held is released");
}

/// Only the one that the register names matters, or will in a moment.
void RegisterElection::noteDead(const NodeIncarnation &node)
{
    if (m_deadIncarnations.size() >= kDeadIncarnationsMax)
        m_deadIncarnations.erase(m_deadIncarnations.begin());
    m_deadIncarnations.push_back(node);
}

// ---- what others see
// ----------------------------------------------------------------------------

Situation RegisterElection::situation() const
{
    const bool isAsking = !m_mandate && !isReleaseDue() && m_turnFrom && m_register.isUnanswered();
    return {m_mandate  ? Role::Master
            : isAsking ? Role::Candidate
                       : Role::Follower,
        m_mandate ? m_mandate->phase : Phase::None, m_term, m_lastToken,
        m_master ? std::optional(m_master->machine) : std::nullopt,
        m_gate.isWriting() || isReleaseDue(), m_mandate ? leaseUntil() : kNever};
}

std::vector<Successor> RegisterElection::succession(Instant now) const
{
    const auto successor = [this](const Standing &standing) {
        return Successor{standing.id, standing.priority,
            lastRunSince(standing.record, m_peers.workedIn()), standing.record.failedIn,
            standing.record.wasUnhealthyLately, false, standing.record.isDoubted};
    };
    std::vector<Successor> result;
    for (const Peer *peer : m_peers.eligible(kUntilExpired, now))
        result.push_back(successor({peer->id, peer->priority, peer->service}));
    if (!m_mandate && standingRefusal(now).empty())
        result.insert(result.begin() + std::ptrdiff_t(rank(now)), successor(standing()));
    return result;
}

View RegisterElection::view(Instant now) const
{
    const Situation situation = this->situation();
    View view;
    view.role = situation.role;
    view.phase = situation.phase;
    view.term = m_term;
    view.token = m_lastToken;
    view.master = m_master;
    if (m_mandate)
        view.leaseUntil = leaseUntil();
    view.votedFor = m_votedFor;
    // The register is the only voter; this machine stands for it, and is heard while that is.
    view.set = std::make_shared<const VoterSet>(Epoch{}, std::vector<Member>{{m_self.machine}});
    if (isReached(now))
        view.heardVoters.push_back(m_self.machine);
    view.whyNotEligible = m_mandate ? "engaged" : standingRefusal(now);
    view.isEligible = view.whyNotEligible.empty();
    view.isWriting = situation.isWriting;
    if (m_transition) {
        view.isMoving = view.isRecovering = !m_transition->isOver();
        view.waitingFor = m_transition->waitingFor();
    }
    view.needsConfirmation = m_isForeign;
    view.isPaused = m_isPaused;
    view.alarms = m_alarms.all();
    return view;
}

void RegisterElection::followRegisterTerm()
{
    if (m_register.term() > m_term)
        setTerm(m_register.term(), std::nullopt);
}

void RegisterElection::setTerm(Term term, std::optional<NodeIncarnation> votedFor)
{
    if (term > m_term)
        notice(EventKind::TermChanged, m_self.machine, term, "term " + number(term));
    m_term = term;
    m_votedFor = std::move(votedFor);
    m_gate.touch();
}

void RegisterElection::notice(EventKind kind, const NodeId &node, Term term, std::string text)
{
    if (m_isTracing)
        m_effects.trace.push_back({text, true});
    m_effects.notices.push_back({kind, {}, node, term, std::move(text)});
}

void RegisterElection::publish()
{
    NodeStatus status;
    status.term = std::max(m_term, m_highestSaid);
    status.eligible = !m_mandate && ownRefusal().empty();
    status.priority = m_machine.priority;
    status.service = m_machine.service;
    status.service.workedIn = m_peers.workedIn();
    status.state = m_mandate      ? stateText(m_mandate->phase)
        : m_now < m_promisedUntil ? "starting"
        : m_machine.maintenance   ? "maintenance"
                                  : "follower";
    if (m_mandate)
        status.master = m_self.machine;
    status.paused = m_isPaused;
    // E9: a new term alone is worth a write only if the register has lost it.
    const bool isTermLost = m_published && m_register.known()
        && m_term > std::max(m_published->term, m_register.term())
        && !mutated(Mutation::LostTermUnpublished);
    if (m_published && isSameStatus(*m_published, status) && !isTermLost)
        return;
    m_published = status;
    m_effects.publish = std::move(status);
}

// ---- G8
// ------------------------------------------------------------------------------------------

void RegisterElection::remember()
{
    IncarnationMemory memory;
    memory.self = m_self;
    memory.unfinished = unfinished();
    memory.decided = m_term;
    if (const std::optional<DurableState> &stored = m_gate.durable()) {
        memory.term = stored->term;
        memory.set = stored->set->epoch();
    }
    if (m_mandate && memory.unfinished == IncarnationMemory::Unfinished::Nothing)
        memory.master = IncarnationMemory::Mastership{
            m_mandate->token, m_mandate->token, 0, m_mandate->q, m_timing.lease};
    if (memory == m_memory)
        return;
    m_memory = memory;
    m_effects.remember = std::move(memory);
}

IncarnationMemory::Unfinished RegisterElection::unfinished() const
{
    const bool isQuiet = !m_mandate || (m_mandate->phase == Phase::Active && !m_gate.isWriting());
    return isQuiet ? IncarnationMemory::Unfinished::Nothing
                   : IncarnationMemory::Unfinished::Mandate;
}

void RegisterElection::checkInvariants() const
{
    // A deliberate mistake is for the simulator's judge to find, who sees all machines.
    if (isAnyMutated())
        return;
    CLUSTD_ASSERT(!m_gate.isTouched());
    CLUSTD_ASSERT((m_master == m_self) == m_mandate.has_value());
    CLUSTD_ASSERT(!m_mandate || (m_mandate->token <= m_term && !m_turnFrom));
    // M3: nothing is active without a lease that lasts, unless it is being stopped by force.
    CLUSTD_ASSERT(!isLeading() || m_now < fenceAt());
}

std::unique_ptr<Election> makeRegisterElection(Options options, Instant start)
{
    return std::make_unique<RegisterElection>(std::move(options), start);
}

} // namespace clustd::election
