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
    , m_isPaused(options.isPaused)
    , m_clock(m_timing, start)
    , m_outbox(hasVoters(options.stored) ? options.stored : std::nullopt, options.trace)
    , m_votes(m_clock, m_outbox, m_self.machine, options.stored,
          mutated(Mutation::NoStartUpPromise) ? start
                                              : start + startUpTime(m_timing, options.stored))
    , m_cluster(m_clock, m_outbox, m_votes, m_self.machine, std::move(options.wanted))
    , m_local(m_clock, m_outbox, m_cluster, std::move(options.machine), m_votes.commitment())
    , m_knownMaster(m_clock, m_outbox, m_votes, m_cluster, m_local, m_self)
    , m_replicas(m_clock, m_outbox, m_cluster, m_local, m_knownMaster)
    , m_dataJudge(m_clock, m_votes, m_cluster, m_local, m_replicas)
    , m_cleanStopWait(m_clock, m_outbox, m_votes, m_cluster, m_local, m_knownMaster, m_replicas,
          options.cleanStop)
    , m_restarts(m_clock, m_outbox, m_cluster, m_local, m_knownMaster)
    , m_setChanger(m_clock, m_outbox, m_votes, m_cluster, m_local, m_replicas)
    , m_approvals(m_clock, m_cluster, m_local, m_replicas, m_setChanger)
    , m_moves(m_clock, m_cluster, m_local, m_replicas, m_dataJudge)
    , m_nominee(m_clock, m_cluster, m_local, m_knownMaster)
    , m_preVoter(m_clock, m_cluster, m_local, m_nominee)
    , m_transition(options.stored, kByVotes, m_self.machine)
{
    if (hasVoters(options.stored)) {
        m_cluster.initialize(options.stored->set);
        m_cluster.applySetFromFile();
    } else if (mutated(Mutation::NoRecovery) && m_cluster.configured().wanted) {
        m_cluster.initialize(
            std::make_shared<const VoterSet>(Epoch{}, *m_cluster.configured().wanted));
        m_outbox.requestWrite();
    } else {
        // Half the range is left for counting up.
        m_recovery.emplace(
            m_random.next() >> 2U, start, options.leftover && options.leftover->hasLeft);
        m_askStateAt = m_votes.promise().startUpUntil();
        if (options.leftover && !options.leftover->hasLeft)
            m_local.inheritData(*options.leftover);
    }
    if (options.resumed)
        goOn(*options.resumed);
    considerTransition();
    m_cluster.updateMembers(m_recovery);
    m_replicas.updateCommitRule(m_mandate ? &*m_mandate : nullptr);
}

Effects ElectionEngine::step(const Event &event, Instant now)
{
    m_clock.advanceTo(now);
    // T2: what is due comes before what happened. A turn depends on who is heard, which decays.
    if (m_clock.now() >= m_wakeAt || m_preVoter.isActive())
        actOnDeadlines();
    std::visit([this](const auto &what) { on(what); }, event);
    actOnDeadlines();
    m_replicas.updateCommitRule(m_mandate ? &*m_mandate : nullptr);
    Effects effects = m_outbox.takeEffects();
    if (!m_foreignState.empty() && !m_mandate)
        effects.foreignState = m_foreignState;
    if (m_outbox.gate().isTouched())
        effects.persist = m_outbox.beginWrite(decided());
    m_wakeAt = nextDeadline();
    effects.wakeAt = m_wakeAt;
    remember(effects);
    checkInvariants();
    return effects;
}

// ---- time
// ----------------------------------------------------------------------------------------

void ElectionEngine::actOnDeadlines()
{
    considerLease();
    if (isSuspended())
        considerSuspension();
    m_knownMaster.checkTimeout();
    if (m_recovery && m_clock.now() >= m_askStateAt)
        askForState();
    if (m_candidacy)
        considerCandidacy();
    if (m_mandate && m_mandate->renewal)
        considerRenewal();
    considerMoves();
    if (m_clock.now() >= m_clock.nextTickAt()) {
        tick();
        considerMoves(); // A move that waits may need the next heartbeat earlier than usual.
    }
    if (isLeading() && m_clock.now() >= m_mandate->lease.extraHeartbeatAt())
        sendHeartbeats();
    considerData();
    updateCleanStopWait();
    considerTurn();
}

void ElectionEngine::tick()
{
    m_clock.recordTick();
    // A follower speaks when the master's heartbeat comes (see V5); its own time is a little later.
    m_clock.scheduleTick(
        m_clock.now() + m_timing.heartbeat * (m_knownMaster.isFollowing() ? 5 : 4) / 4);
    m_cluster.watchQuorum();
    endStaleAlarms();
    // An answer may be lost with the process that was asked, a copy may still grow, and an empty
    // one is soon replaced by the master's.
    const bool isCopyInDoubt = m_local.dataRules()
        && (!m_local.lastRead() || !m_local.lastRead()->isWhole
            || m_local.lastRead()->position.token == Term{} || m_local.isLocalReplicaBelowFloor());
    if (m_local.freeSince() != kNever || m_heldRequest || isCopyInDoubt)
        m_outbox.requestDataRead();
    if (m_local.dataRules() && (m_restarts.isPlanned() || m_cleanStopWait.isReconnecting()))
        m_outbox.requestDataRead();
    if (isLeading()) {
        m_restarts.assignRestartTurn();
        sendHeartbeats();
        if (m_mandate->renewal && m_mandate->renewal->askedAt)
            askForRenewal();
        if (m_mandate->isReassertDue && m_mandate->phase == Phase::Active) {
            m_mandate->isReassertDue = false;
            m_outbox.command(
                *m_mandate, ServiceCommand::Kind::Reassert, "machines are reachable again");
        }
        considerSetChange();
        m_setChanger.considerFloor(*m_mandate);
        m_replicas.readBarrier(*m_mandate);
        // J5: a set of two needs both members, so the master passes through it quickly.
        if (m_cluster.oldSet()
            && (m_cluster.set()->policy().isTransitional
                || m_cluster.oldSet()->policy().isTransitional))
            m_clock.scheduleTick(m_clock.now() + m_timing.heartbeat / 8);
    } else if (m_mandate && m_mandate->isFencing() && mutated(Mutation::HeartbeatsWhileFencing)) {
        sendHeartbeats();
    }
    tellStatus();
}

Instant ElectionEngine::nextDeadline() const
{
    Instant next = m_clock.nextTickAt();
    if (isLeading())
        next = std::min({next, leaseDeadline(), m_mandate->lease.extraHeartbeatAt()});
    if (isSuspended())
        next = std::min(next, m_mandate->suspension->probeAt);
    next = std::min(next, m_knownMaster.nextDeadline());
    if (m_recovery)
        next = std::min(next, m_askStateAt);
    if (m_candidacy && m_candidacy->askedAt)
        next = std::min(next, *m_candidacy->askedAt + campaignTime());
    else if (m_candidacy && m_outbox.isDurable(m_candidacy->term))
        next = std::min(next, m_candidacy->begunAt + m_timing.promise);
    next = std::min(next, m_preVoter.endAt());
    // Whoever has yet to read its data is woken by them.
    if (m_preVoter.isActive() && m_local.isDataKnown()) {
        next = std::min(next, m_preVoter.dueAt());
        // Ranks move up when somebody falls silent.
        next = std::min(next, m_cluster.peers().nextSilence(2 * m_timing.heartbeat, m_clock.now()));
    } else if (!m_mandate && !m_candidacy && m_cluster.set()) {
        if (const Instant free
            = std::max(m_votes.promise().freeForAll(), m_preVoter.heldBackUntil());
            free > m_clock.now())
            next = std::min(next, free);
    }
    // Whatever is left over from now is done within this moment's next event.
    return std::max(next, m_clock.now() + Duration(1));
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
    if (!m_cluster.isTrusted(event.from))
        return onStranger(event, setOf(event.message));
    if (m_cluster.isForeign(setOf(event.message)))
        return onForeigner(event, setOf(event.message));
    if (isDamaged(event))
        return;
    // Behind the term of a master, it cannot acknowledge a heartbeat before it has stored the term.
    const auto *status = std::get_if<NodeStatus>(&event.message);
    hear(event.from, status && m_knownMaster.current() && status->term < m_votes.term());
    // T4: in naive mode there is no set.
    if (!m_transition.isOver() && setOf(event.message)) {
        for (const Peer &peer : m_cluster.peers().all()) {
            if (!m_cluster.hears(peer.id))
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
    const Term limit{m_votes.term().value() + kTermJumpMax};
    const std::optional<Term> term = termOf(event.message);
    const SharedVoterSet &set = setOf(event.message);
    const bool isTermFar = term && *term > limit;
    const std::uint64_t changes = (m_cluster.set() ? m_cluster.set()->epoch().n : 0) + kTermJumpMax;
    const bool isSetFar = set && (set->epoch().term > limit || set->epoch().n > changes);
    const std::optional<ReleasedIncarnation> &relayed = relayedOf(event.message);
    const bool isReleaseFar = relayed && relayed->upTo != kForEver && relayed->upTo > limit;
    if (!isTermFar && !isSetFar && !isReleaseFar)
        return false;
    Peer *peer = m_cluster.findPeer(event.from.machine);
    if (!peer)
        return true;
    peer->damagedAt = m_clock.now();
    // The text does not name the number, which may be another each time: one alarm is enough.
    m_outbox.raiseAlarm(ElectionAlarm::InvalidTerm, event.from.machine, m_votes.term(),
        event.from.machine.value()
            + " sent an impossibly high term or voter set version (over 2^32 ahead) -> these "
              "messages are dropped");
    return true;
}

/// Alarms about what others said end by time: an alarm that each good message ended and each bad
/// one raised anew would let a peer decide how much is logged.
void ElectionEngine::endStaleAlarms()
{
    if (m_outbox.alarms().isEmpty())
        return;
    constexpr Duration kDamageShown = std::chrono::seconds(10);
    if (m_clock.now() >= m_twoMastersUntil)
        m_outbox.clearAlarms(ElectionAlarm::TwoMasters, m_votes.term());
    for (const Peer &peer : m_cluster.peers().all()) {
        if (m_clock.now() >= peer.damagedAt + kDamageShown)
            m_outbox.clearAlarm(ElectionAlarm::InvalidTerm, peer.id, m_votes.term());
        if (m_clock.now() >= peer.foreignAt + kDamageShown)
            m_outbox.clearAlarm(ElectionAlarm::ForeignState, peer.id, m_votes.term());
    }
}

void ElectionEngine::hear(const NodeIncarnation &from, bool isBehind)
{
    Peer *peer = m_cluster.findPeer(from.machine);
    if (!peer)
        return;
    if (m_mandate && !isBehind && peer->incarnation != Incarnation{}
        && !peer->isHeardWithin(3 * m_timing.heartbeat, m_clock.now()))
        m_mandate->isReassertDue = true;
    m_cluster.recordIncarnation(*peer, from.incarnation);
    m_knownMaster.recordContact(*peer, isBehind);
}

void ElectionEngine::on(const PeerUp &event)
{
    if (event.peer.machine != m_self.machine && !m_cluster.findPeer(event.peer.machine))
        m_cluster.addNonMember(event.peer.machine);
    m_outbox.send(event.peer, ownStatus());
    // G8: a lease that was gone on with is nearly over. So may be one whose links were silent.
    if (isLeading() && !mutated(Mutation::RenewalWaits)
        && (m_mandate->lease.isInherited()
            || m_clock.now() > m_mandate->lease.q() + m_timing.heartbeat * 3 / 2))
        sendHeartbeats();
    if (isSuspended())
        sendProbe();
    // G3: a link is the first chance to say that a former incarnation is dead.
    for (const Incarnation &dead : m_deadIncarnations)
        m_outbox.send(event.peer, Released{dead, kForEver, std::nullopt, m_cluster.set()});
}

void ElectionEngine::on(const Persisted &event)
{
    m_outbox.finishWrite(event.write);
}

void ElectionEngine::on(const SelfChanged &event)
{
    const bool wasRestartDue = m_local.state().isRestartDue;
    const bool isNews = m_local.update(event, m_mandate.has_value());
    m_restarts.trackRestart(wasRestartDue);
    m_cluster.recordWorked(event.service.workedIn);
    // What must not be master does not go on asking for it. Whom it hears at this moment is no
    // reason (C3).
    const bool isLate = event.isDataLate && !m_dataJudge.isLossAccepted();
    if (m_candidacy && (event.maintenance || event.unhealthy || isLate || !event.barred.empty()))
        giveUp("this machine may no longer be master");
    // Nobody should stand down for, or count on, what is no longer so.
    if (isNews)
        m_cluster.sendToAll(ownStatus());
}

void ElectionEngine::on(const WantedChanged &event)
{
    m_cluster.configure(event, m_recovery);
    if (m_recovery)
        concludeRecovery();
}

void ElectionEngine::on(const PauseChanged &event)
{
    const bool isNews = m_isPaused != event.paused;
    m_isPaused = event.paused;
    m_nominee.endCall();
    // C4: while it is on nobody campaigns.
    if (m_isPaused && m_candidacy)
        giveUp("the cluster is paused");
    if (isNews)
        m_cluster.sendToAll(ownStatus());
}

void ElectionEngine::on(const DetailChanged &)
{
    m_statusPace.reset();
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
    m_outbox.notice(EventKind::Released, m_self.machine, m_votes.term(),
        "the previous daemon on this machine has died and its services have stopped -> any lease "
        "that it held is released");
    m_cluster.sendToAll(Released{event.incarnation, kForEver, std::nullopt, m_cluster.set()});
}

void ElectionEngine::on(const Adopted &event)
{
    m_transition.giveUp(event.gone);
    considerTransition();
    if (!m_recovery)
        return;
    m_recovery->adopt(event.gone);
    m_dataJudge.stopWaitingFor(event.gone);
    concludeRecovery();
}

std::unique_ptr<Election> makeElectionEngine(Options options, Instant start)
{
    return std::make_unique<ElectionEngine>(std::move(options), start);
}

} // namespace clustd::election
