#include "election/election_engine.h"

#include "election/kept_set.h"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace clustd::election {
namespace {

Duration promiseTime(const Timing &timing)
{
    return mutated(Mutation::PromiseShorterThanLease) ? timing.lease / 2 : timing.promise;
}

/// The term that the sender of a message says is its own, or asks votes for.
std::optional<Term> termOf(const Message &message)
{
    return std::visit(
        [](const auto &body) -> std::optional<Term> {
            using Body = std::decay_t<decltype(body)>;
            if constexpr (std::is_same_v<Body, Released>)
                return body.upTo == kForEver ? std::nullopt : std::optional(body.upTo);
            else if constexpr (std::is_same_v<Body, PreVote> || std::is_same_v<Body, Recover>)
                return std::nullopt;
            else
                return body.term;
        },
        message);
}

const SharedVoterSet &setOf(const Message &message)
{
    static const SharedVoterSet kNone;
    return std::visit(
        [](const auto &body) -> const SharedVoterSet & {
            if constexpr (std::is_same_v<std::decay_t<decltype(body)>, Recover>)
                return kNone;
            else
                return body.set;
        },
        message);
}

const std::optional<ReleasedIncarnation> &relayedOf(const Message &message)
{
    static const std::optional<ReleasedIncarnation> kNone;
    return std::visit(
        [](const auto &body) -> const std::optional<ReleasedIncarnation> & {
            using Body = std::decay_t<decltype(body)>;
            if constexpr (
                std::is_same_v<Body,
                    PreVote> || std::is_same_v<Body, RequestVote> || std::is_same_v<Body, NodeStatus>)
                return body.released;
            else
                return kNone;
        },
        message);
}

std::optional<Nomination> nominationOf(const Message &message)
{
    if (const auto *status = std::get_if<NodeStatus>(&message))
        return status->nomination;
    if (const auto *preVote = std::get_if<PreVote>(&message))
        return preVote->nomination;
    const auto *request = std::get_if<RequestVote>(&message);
    return request ? request->nomination : std::nullopt;
}

bool isReply(const Message &message)
{
    return std::holds_alternative<HeartbeatAck>(message)
        || std::holds_alternative<PreVoteReply>(message)
        || std::holds_alternative<VoteReply>(message)
        || std::holds_alternative<RecoverReply>(message);
}

Timing asMutated(Timing timing)
{
    timing.promise = promiseTime(timing);
    return timing;
}

/// V3: what the previous incarnation promised lasts as long as it said then, not as the file says
/// now.
Duration startUpTime(const Timing &timing, const std::optional<DurableState> &stored)
{
    return stored && !mutated(Mutation::PromiseOfOwnFile)
        ? std::max(timing.promise, stored->commitment.promise)
        : timing.promise;
}

} // namespace

ElectionEngine::ElectionEngine(Options options, Instant start)
    : m_self(std::move(options.self))
    , m_timing(asMutated(options.timing))
    , m_random(options.random)
    , m_machine(std::move(options.machine))
    , m_wanted(std::move(options.wanted))
    , m_isPaused(options.isPaused)
    , m_isTracing(options.trace)
    , m_startedAt(start)
    , m_gate(hasVoters(options.stored) ? options.stored : std::nullopt)
    , m_promise(mutated(Mutation::NoStartUpPromise) ? start
                                                    : start + startUpTime(m_timing, options.stored))
    , m_transition(options.stored, kByVotes, m_self.machine)
    , m_tickAt(start)
    , m_now(start)
{
    if (options.stored) {
        m_term = options.stored->term;
        m_commitment = options.stored->commitment;
    }
    if (hasVoters(options.stored)) {
        m_votedFor = options.stored->votedFor;
        m_set = options.stored->set;
        applySetFromFile();
    } else if (mutated(Mutation::NoRecovery) && m_wanted.wanted) {
        m_set = std::make_shared<const VoterSet>(Epoch{}, *m_wanted.wanted);
        m_gate.touch();
    } else {
        // Half the range is left for counting up.
        m_recovery.emplace(
            m_random.next() >> 2U, start, options.leftover && options.leftover->hasLeft);
        m_askStateAt = m_promise.startUpUntil();
        if (options.leftover && !options.leftover->hasLeft)
            inheritData(*options.leftover);
    }
    if (options.resumed)
        goOn(*options.resumed);
    considerTransition();
    meetMembers();
    updateCommitRule();
}

Effects ElectionEngine::step(const Event &event, Instant now)
{
    m_now = std::max(m_now, now);
    // T2: what is due comes before what happened. A turn depends on who is heard, which decays.
    if (m_now >= m_wakeAt || m_turn || m_question)
        actOnDeadlines();
    std::visit([this](const auto &what) { on(what); }, event);
    actOnDeadlines();
    updateCommitRule();
    if (!m_foreignState.empty() && !m_mandate)
        m_effects.foreignState = m_foreignState;
    if (m_gate.isTouched())
        m_effects.persist = m_gate.begin(decided());
    m_wakeAt = nextDeadline();
    m_effects.wakeAt = m_wakeAt;
    remember();
    checkInvariants();
    return std::exchange(m_effects, Effects{});
}

// ---- time
// ----------------------------------------------------------------------------------------

void ElectionEngine::actOnDeadlines()
{
    considerLease();
    if (isSuspended())
        considerSuspension();
    if (m_master && !m_mandate && m_now >= m_masterUntil)
        loseMaster(EventKind::MasterLost);
    if (m_recovery && m_now >= m_askStateAt)
        askForState();
    if (m_candidacy)
        considerCandidacy();
    if (m_mandate && m_mandate->renewal)
        considerRenewal();
    considerMoves();
    if (m_now >= m_tickAt) {
        tick();
        considerMoves(); // A move that waits may need the next heartbeat earlier than usual.
    }
    if (isLeading() && m_now >= m_mandate->lease.extraHeartbeatAt())
        sendHeartbeats();
    considerData();
    considerTurn();
}

void ElectionEngine::tick()
{
    m_tickedAt = m_now;
    // A follower speaks when the master's heartbeat comes (see V5); its own time is a little later.
    m_tickAt = m_now + m_timing.heartbeat * (m_master && !m_mandate ? 5 : 4) / 4;
    watchQuorum();
    endStaleAlarms();
    // An answer may be lost with the process that was asked, a copy may still grow, and an empty
    // one is soon replaced by the master's.
    const bool isCopyInDoubt = m_machine.data
        && (!m_dataRead || !m_dataRead->isWhole || m_dataRead->position.token == Term{}
            || isLocalReplicaBelowFloor());
    if (m_freeSince != kNever || m_heldRequest || isCopyInDoubt)
        m_effects.isDataWanted = true;
    const bool isRestartPlanned = m_restartDueSince != kNever || m_restartedAt != kNever;
    if (m_machine.data && isRestartPlanned)
        m_effects.isDataWanted = true;
    if (isLeading()) {
        assignRestartTurn();
        sendHeartbeats();
        if (m_mandate->renewal && m_mandate->renewal->askedAt)
            askForRenewal();
        if (m_mandate->isReassertDue && m_mandate->phase == Phase::Active) {
            m_mandate->isReassertDue = false;
            command(ServiceCommand::Kind::Reassert, "machines are reachable again");
        }
        considerSetChange();
        considerFloor();
        readBarrier();
        // J5: a set of two needs both members, so the master passes through it quickly.
        if (m_oldSet && (m_set->policy().isTransitional || m_oldSet->policy().isTransitional))
            m_tickAt = m_now + m_timing.heartbeat / 8;
    } else if (m_mandate && m_mandate->isFencing() && mutated(Mutation::HeartbeatsWhileFencing)) {
        sendHeartbeats();
    }
    tellStatus();
}

void ElectionEngine::watchQuorum()
{
    if (!m_set)
        return;
    const std::size_t heard = heardVoters();
    const bool isHeard = heard >= m_set->majority();
    if (m_isQuorumHeard == isHeard)
        return;
    if (!m_isQuorumHeard && (isHeard || m_now < m_startedAt + m_timing.promise)) {
        // The first moments of a process are no news.
        if (isHeard)
            m_isQuorumHeard = true;
        return;
    }
    m_isQuorumHeard = isHeard;
    notice(isHeard ? EventKind::QuorumRegained : EventKind::QuorumLost, m_self.machine, m_term,
        "voters reachable: " + std::to_string(heard) + " of " + std::to_string(m_set->size()) + ", "
            + std::to_string(m_set->majority()) + " needed -> "
            + (isHeard ? "a master can be elected" : "no master can be elected"));
}

Instant ElectionEngine::nextDeadline() const
{
    Instant next = m_tickAt;
    if (isLeading())
        next = std::min({next, leaseDeadline(), m_mandate->lease.extraHeartbeatAt()});
    if (isSuspended())
        next = std::min(next, m_mandate->suspension->probeAt);
    if (m_lastMaster && m_now < m_awaitMasterUntil)
        next = std::min(next, m_awaitMasterUntil);
    if (m_master && !m_mandate)
        next = std::min(next, m_masterUntil);
    if (m_recovery)
        next = std::min(next, m_askStateAt);
    if (m_candidacy && m_candidacy->askedAt)
        next = std::min(next, *m_candidacy->askedAt + campaignTime());
    else if (m_candidacy && isDurable(m_candidacy->term))
        next = std::min(next, m_candidacy->begunAt + m_timing.promise);
    if (m_question)
        next = std::min(next, m_question->endAt());
    // Whoever has yet to read its data is woken by them.
    if ((m_turn || m_question) && isDataKnown()) {
        if (const std::optional<Turn> &turn = nextTurn())
            next = std::min(next, turn->dueAt(rank(), m_timing.stagger));
        // Ranks move up when somebody falls silent.
        next = std::min(next, m_peers.nextSilence(2 * m_timing.heartbeat, m_now));
    } else if (!m_mandate && !m_candidacy && m_set) {
        if (const Instant free = std::max(m_promise.freeForAll(), m_standFrom); free > m_now)
            next = std::min(next, free);
    }
    // Whatever is left over from now is done within this moment's next event.
    return std::max(next, m_now + Duration(1));
}

// ---- events
// --------------------------------------------------------------------------------------

void ElectionEngine::on(const Timeout &)
{
}

void ElectionEngine::on(const Received &event)
{
    if (event.from.machine == m_self.machine)
        return;
    // A message names whom it is for: what answers a former incarnation is not for us.
    if (event.asked != m_self.incarnation && isReply(event.message))
        return;
    if (!isHeard(event.from))
        return onStranger(event, setOf(event.message));
    if (isForeign(setOf(event.message)))
        return onForeigner(event, setOf(event.message));
    if (isDamaged(event))
        return;
    // Behind the term of a master, it cannot acknowledge a heartbeat before it has stored the term.
    const auto *status = std::get_if<NodeStatus>(&event.message);
    hear(event.from, status && m_master && status->term < m_term);
    // T4: in naive mode there is no set.
    if (!m_transition.isOver() && setOf(event.message)) {
        for (const Peer &peer : m_peers.all()) {
            if (!hears(peer.id))
                m_transition.noteGone(peer.id);
        }
        m_transition.noteHere(event.from.machine);
        considerTransition();
    }
    // V6: what was released comes before the rest of the message.
    if (const auto &relayed = relayedOf(event.message))
        handleRelease(*relayed, nominationOf(event.message), true);
    // S1: so does a newer set.
    meetSet(setOf(event.message), event.from.machine);
    std::visit([&](const auto &message) { onMessage(event, message); }, event.message);
    // M4: a heartbeat's number is judged by V5 alone.
    if (m_mandate && !std::holds_alternative<Heartbeat>(event.message)) {
        if (const std::optional<Term> seen = termOf(event.message))
            seeNumber(*seen, event.from.machine);
    }
}

bool ElectionEngine::isDamaged(const Received &event)
{
    const Term limit{m_term.value() + kTermJumpMax};
    const std::optional<Term> term = termOf(event.message);
    const SharedVoterSet &set = setOf(event.message);
    const bool isTermFar = term && *term > limit;
    const std::uint64_t changes = (m_set ? m_set->epoch().n : 0) + kTermJumpMax;
    const bool isSetFar = set && (set->epoch().term > limit || set->epoch().n > changes);
    const std::optional<ReleasedIncarnation> &relayed = relayedOf(event.message);
    const bool isReleaseFar = relayed && relayed->upTo != kForEver && relayed->upTo > limit;
    if (!isTermFar && !isSetFar && !isReleaseFar)
        return false;
    Peer *peer = m_peers.find(event.from.machine);
    if (!peer)
        return true;
    peer->damagedAt = m_now;
    // The text does not name the number, which may be another each time: one alarm is enough.
    m_alarms.raise(ElectionAlarm::InvalidTerm, event.from.machine, m_term,
        event.from.machine.value()
            + " sent an impossibly high term or voter set version (over 2^32 ahead) -> these "
              "messages are dropped",
        m_effects.notices);
    return true;
}

/// Alarms about what others said end by time: an alarm that each good message ended and each bad
/// one raised anew would let a peer decide how much is logged.
void ElectionEngine::endStaleAlarms()
{
    if (m_alarms.isEmpty())
        return;
    constexpr Duration kDamageShown = std::chrono::seconds(10);
    if (m_now >= m_twoMastersUntil)
        m_alarms.clearAll(ElectionAlarm::TwoMasters, m_term, m_effects.notices);
    for (const Peer &peer : m_peers.all()) {
        if (m_now >= peer.damagedAt + kDamageShown)
            m_alarms.clear(ElectionAlarm::InvalidTerm, peer.id, m_term, m_effects.notices);
        if (m_now >= peer.foreignAt + kDamageShown)
            m_alarms.clear(ElectionAlarm::ForeignState, peer.id, m_term, m_effects.notices);
    }
}

void ElectionEngine::hear(const NodeIncarnation &from, bool isBehind)
{
    Peer *peer = m_peers.find(from.machine);
    if (!peer)
        return;
    if (m_mandate && !isBehind && peer->incarnation != Incarnation{}
        && !peer->isHeardWithin(3 * m_timing.heartbeat, m_now))
        m_mandate->isReassertDue = true;
    if (peer->incarnation != from.incarnation) {
        // What a former incarnation said of itself does not hold for this one.
        peer->incarnation = from.incarnation;
        m_newestIncarnationAt = m_now;
        peer->isEligible = false;
        peer->service.data.reset();
        peer->service.origin = 0;
        peer->held.reset();
        peer->forgetData(m_now);
        peer->quietUntil.reset();
    }
    if (m_lastMaster && m_lastMaster->machine == from.machine && *m_lastMaster != from)
        m_lastMaster.reset();
    const bool wasIsolated = isIsolated();
    if (!isBehind)
        peer->heardAt = m_now;
    if (wasIsolated && !isIsolated())
        m_awaitMasterUntil = m_now + m_timing.promise;
}

void ElectionEngine::on(const PeerUp &event)
{
    if (event.peer.machine != m_self.machine && !m_peers.find(event.peer.machine))
        meetStranger(event.peer.machine);
    send(event.peer, ownStatus());
    // G8: a lease that was gone on with is nearly over. So may be one whose links were silent.
    if (isLeading() && !mutated(Mutation::RenewalWaits)
        && (m_mandate->lease.isInherited()
            || m_now > m_mandate->lease.q() + m_timing.heartbeat * 3 / 2))
        sendHeartbeats();
    if (isSuspended())
        sendProbe();
    // G3: a link is the first chance to say that a former incarnation is dead.
    for (const Incarnation &dead : m_deadIncarnations)
        send(event.peer, Released{dead, kForEver, std::nullopt, m_set});
}

void ElectionEngine::on(const Persisted &event)
{
    m_gate.finish(event.write, m_effects.send);
}

void ElectionEngine::on(const SelfChanged &event)
{
    SelfChanged fresh = event;
    m_isGivingUpData = !fresh.data && m_machine.data && mustKeepData();
    if (m_isGivingUpData)
        fresh.data = m_machine.data;
    if (fresh.data != m_machine.data) { // D9: what was read says nothing of other data.
        m_freeSince = kNever;
        m_dataRead.reset();
    } else if (fresh.data) {
        fresh.service.data = m_machine.service.data;
        fresh.service.origin = m_machine.service.origin;
    }
    m_machine.isSuspendable = fresh.isSuspendable; // The others need not know.
    const bool isNews = m_machine != fresh;
    const bool wasRestartDue = m_machine.isRestartDue;
    m_machine = std::move(fresh);
    trackRestart(wasRestartDue);
    m_peers.noteWorked(event.service.workedIn);
    // What must not be master does not go on asking for it. Whom it hears at this moment is no
    // reason (C3).
    const bool isLate = event.isDataLate && m_now >= m_lossAcceptedUntil;
    if (m_candidacy && (event.maintenance || event.unhealthy || isLate || !event.barred.empty()))
        giveUp("this machine may no longer be master");
    // Nobody should stand down for, or count on, what is no longer so.
    if (isNews)
        sendToAll(ownStatus());
}

void ElectionEngine::on(const WantedChanged &event)
{
    m_wanted = event;
    applySetFromFile();
    meetMembers();
    for (const Peer &peer : m_peers.all())
        compareWanted(peer);
    if (m_recovery)
        concludeRecovery();
}

void ElectionEngine::on(const PauseChanged &event)
{
    const bool isNews = m_isPaused != event.paused;
    m_isPaused = event.paused;
    m_calledUntil = Instant::min();
    // C4: while it is on nobody campaigns.
    if (m_isPaused && m_candidacy)
        giveUp("the cluster is paused");
    if (isNews)
        sendToAll(ownStatus());
}

void ElectionEngine::on(const DetailChanged &)
{
    m_calmTicks = 0;
}

void ElectionEngine::on(const FormerIncarnationDead &event)
{
    if (event.incarnation == m_self.incarnation)
        return;
    if (std::find(m_deadIncarnations.begin(), m_deadIncarnations.end(), event.incarnation)
        == m_deadIncarnations.end())
        m_deadIncarnations.push_back(event.incarnation);
    const ReleasedIncarnation released{{m_self.machine, event.incarnation}, kForEver};
    takeIn(released, std::nullopt, false);
    notice(EventKind::Released, m_self.machine, m_term,
        "the previous daemon on this machine has died and its services have stopped -> any lease "
        "that it held is released");
    sendToAll(Released{event.incarnation, kForEver, std::nullopt, m_set});
}

void ElectionEngine::on(const Adopted &event)
{
    m_transition.giveUp(event.gone);
    considerTransition();
    if (!m_recovery)
        return;
    m_recovery->adopt(event.gone);
    m_gone.insert(m_gone.end(), event.gone.begin(), event.gone.end());
    concludeRecovery();
}

std::unique_ptr<Election> makeElectionEngine(Options options, Instant start)
{
    return std::make_unique<ElectionEngine>(std::move(options), start);
}

} // namespace clustd::election
