// Checks a planned move before the service stops (M7), and again afterwards (M8).

#include "election/election_engine.h"
#include "election/hand_over.h"

#include <algorithm>

namespace clustd::election {

using namespace std::chrono_literals;

namespace {

/// How long only the first machine in the ranking may be the successor. Without this time, the
/// replica that answers first would win over the preferred one.
constexpr Duration kPreferredSuccessorTimeout = 1s;
/// How much longer a master that must serve again keeps its lease while its database is starting.
constexpr Duration kOwnDatabaseTimeout = 10s;
/// How long no automatic move begins after one was called off, because each costs downtime.
constexpr Duration kCancelledMoveBackoff = 1min;

std::string acceptLossRemedy(const NodeId &successor)
{
    return "; repair the replication, or discard unreplicated writes with 'clustd switchover --to "
        + successor.value() + " --accept-loss'";
}

/// Returns why @p peer may lack writes up to @p position, or an empty string if it has them all.
std::string missingWrites(const Peer &peer, const DataPosition &position)
{
    if (peer.hasReached(position))
        return {};
    if (!peer.reached || peer.reached->token != position.token)
        return peer.id.value() + " is not replicating from the master";
    return peer.id.value() + " is behind the master (position "
        + std::to_string(peer.reached->offset) + " of " + std::to_string(position.offset) + ")";
}

} // namespace

// ---- Before the stop (M7)

/// A failing service may be unable to report its position, and must be able to move nevertheless.
bool ElectionEngine::comparesPositions(const HandOverAsked &request) const
{
    return isPlanned(request.reason) && m_local.dataRules() && !request.acceptsLoss
        && !m_local.state().unhealthy;
}

/// Checks that the voters could elect a successor right now.
MoveVerdict ElectionEngine::judgeVoters(bool acceptsLoss) const
{
    VoteTally tally(m_cluster.set(), nullptr);
    std::string reasons;
    for (const Member &member : m_cluster.set()->members()) {
        const Peer *peer = m_cluster.findPeer(member.id);
        const bool isQuiet
            = peer && peer->membership.isInQuietStart && !mutated(Mutation::MoveDuringQuietStart);
        const bool isLearning = peer && peer->membership.isLearner && !acceptsLoss;
        if (m_cluster.hears(member.id) && !isQuiet)
            tally.count(member.id, isLearning);
        if (!m_cluster.hears(member.id))
            reasons += "; " + member.id.value() + " is not reachable";
        else if (isQuiet)
            reasons += "; " + member.id.value() + " has just started";
        else if (isLearning)
            reasons += "; " + member.id.value() + " has not caught up yet";
    }
    return {tally.isWon() ? "" : "too few voters could elect another master" + reasons, true};
}

/// Checks that @p peer could take over right now, with every write from before the request.
MoveVerdict ElectionEngine::judgeSuccessor(const Peer &peer, const PendingMove &move) const
{
    const std::string &name = peer.id.value();
    const bool acceptsLoss = move.request.acceptsLoss;
    if (!peer.isHeardWithin(2 * m_timing.heartbeat, m_clock.now()))
        return {name + " is not reachable"};
    if (peer.isInMaintenance || m_cluster.isWitnessByFile(peer.id))
        return {name + " is not eligible"};
    if (m_local.isUnlisted(peer.id))
        return {name + " is missing from cluster.machines on " + m_self.machine.value()
            + ", which would not replicate from it; add it there, and run 'clustd apply'"};
    if (!peer.canServe())
        return {name + " cannot run the service"};
    if (peer.membership.isInQuietStart && !mutated(Mutation::MoveDuringQuietStart))
        return {name + " has just started, and cannot be elected yet", true};
    // While the master may commit alone, the voters refuse every other machine (D4).
    const bool isBarredByVoters
        = m_cluster.set()->isSynchronous() && m_replicas.isAlone(*m_mandate);
    if (!acceptsLoss && (peer.membership.lacksOnlyWrites || isBarredByVoters))
        return {name + " has not caught up with the master" + acceptLossRemedy(peer.id), true};
    // A replica is ineligible for a moment whenever its server starts. So is any machine that has
    // just returned, which is worth waiting for if an operator has named it.
    const bool isNamed = move.request.to && move.request.byPerson;
    if (!peer.isEligible && !peer.membership.lacksOnlyWrites)
        return {name + " is not eligible", m_local.dataRules() || isNamed};
    if (comparesPositions(move.request) && !peer.isEarlierRelease
        && !mutated(Mutation::MoveWithoutBarrier)) {
        const auto barrier = m_mandate->barriers.firstPositionRequestedSince(move.requestedAt);
        const std::string missing = barrier
            ? missingWrites(peer, *barrier)
            : "the master cannot read its data position, so " + name + " may be behind";
        if (!missing.empty())
            return {missing + acceptLossRemedy(peer.id), true};
    }
    MoveVerdict voters = judgeVoters(acceptsLoss);
    return voters.obstacle.empty() ? MoveVerdict{{}, false, peer.id} : std::move(voters);
}

/// Decides whether the service may stop now, and who takes over.
///
/// Side effect: the master keeps polling the positions, which this check needs.
MoveVerdict ElectionEngine::judgeMove(const PendingMove &move)
{
    const HandOverAsked &request = move.request;
    std::string refusal = handOverRefusal(request);
    if (!isPlanned(request.reason)
        || !mandateRefusal(request, situation(), m_self.machine, m_isPaused).empty())
        return {refusal, false, refusal.empty() ? successor(request.to) : std::nullopt};
    if (!request.byPerson && m_clock.now() < m_automaticMovesFrom)
        return {"a switchover was cancelled less than a minute ago"};
    if (comparesPositions(request))
        m_mandate->barriers.keepPollingPrimaryUntil(m_clock.now() + m_timing.failoverWithin);
    if (request.to) {
        const Peer *peer = m_cluster.findPeer(*request.to);
        return peer ? judgeSuccessor(*peer, move) : MoveVerdict{std::move(refusal)};
    }
    // Ineligible machines come last. They may be worth waiting for, and they supply the reason.
    std::vector<const Peer *> candidates
        = m_cluster.peers().eligible(2 * m_timing.heartbeat, m_clock.now());
    for (const Peer &peer : m_cluster.peers().all()) {
        if (!peer.isEligible)
            candidates.push_back(&peer);
    }
    const bool waitsForPreferred = m_clock.now()
        < std::min(request.waitUntil, move.requestedAt + kPreferredSuccessorTimeout);
    MoveVerdict best{refusal.empty() ? "no other eligible machine is reachable" : refusal};
    for (const Peer *peer : candidates) {
        MoveVerdict verdict = judgeSuccessor(*peer, move);
        if (verdict.successor || (verdict.isTemporary && waitsForPreferred))
            return verdict;
        if (!best.isTemporary
            && (verdict.isTemporary || (peer->isEligible && m_local.isUnlisted(peer->id))))
            best = std::move(verdict);
    }
    return best;
}

/// Answers @p move, and begins it if it is accepted. Returns false if the master keeps waiting.
bool ElectionEngine::answerMove(const PendingMove &move)
{
    const MoveVerdict verdict = judgeMove(move);
    if (verdict.isTemporary && m_clock.now() < move.request.waitUntil) {
        pollPositions(move.requestedAt);
        return false;
    }
    const bool isAccepted = verdict.obstacle.empty();
    m_outbox.answerMove({move.request.request, isAccepted, verdict.obstacle, verdict.successor});
    m_outbox.trace([&] {
        return std::string("handover (") + toText(move.request.reason)
            + "): " + (isAccepted ? "possible -> start" : verdict.obstacle + " -> refuse");
    });
    if (isAccepted && !move.request.isTrial)
        startHandOver(move.request, verdict.successor);
    return true;
}

/// Brings the next heartbeat forward, because each heartbeat makes the replicas report their
/// positions. The interval grows with the time that the master has been waiting.
void ElectionEngine::pollPositions(Instant waitingSince)
{
    if (m_mandate->barriers.areRequested(m_clock.now()))
        m_clock.tickNoLaterThan(m_clock.lastTickAt() < waitingSince ? m_clock.now()
                                                                    : m_clock.lastTickAt()
                    + std::max(m_clock.lastTickAt() - waitingSince, m_timing.heartbeat / 8));
}

void ElectionEngine::considerMoves()
{
    std::erase_if(m_pendingMoves, [this](const PendingMove &move) { return answerMove(move); });
    if (m_mandate && m_mandate->finalCheck)
        considerFinalCheck();
}

// ---- After the stop (M8)

void ElectionEngine::considerFinalCheck()
{
    if (m_mandate->isFencing())
        return endMandate(std::nullopt, "the lease ended after the service had stopped");
    FinalCheck &check = *m_mandate->finalCheck;
    if (!check.position && m_local.lastRead() && m_local.lastRead()->askedAt >= check.stoppedAt)
        check.position = m_local.lastRead()->position;
    const std::optional<NodeId> next = successor(m_mandate->handOver->to);
    const Peer *peer = next ? m_cluster.findPeer(*next) : nullptr;
    const Instant deadline = check.stoppedAt + std::max(m_timing.failoverWithin, kSuccessorTimeout);
    std::string obstacle = "no other eligible machine is reachable";
    if (peer && peer->isEarlierRelease)
        obstacle.clear();
    else if (peer && check.position)
        obstacle = missingWrites(*peer, *check.position);
    // A master that cannot serve again relies on the barrier from before the stop.
    const bool canServe = check.position && m_local.state().barred.empty();
    m_dataJudge.refuseLagUntil(canServe ? m_clock.now() + m_timing.failoverWithin : Instant::min());
    if (obstacle.empty() || (m_clock.now() >= deadline && !canServe))
        return endMandate(next, "handed over");
    const bool isReady = m_local.lastRead() && m_local.lastRead()->isWhole;
    if (m_clock.now() >= deadline + (isReady ? Duration::zero() : kOwnDatabaseTimeout))
        return cancelMove(next ? obstacle + acceptLossRemedy(*next) : obstacle);
    m_mandate->barriers.keepPollingPrimaryUntil(m_clock.now() + m_timing.failoverWithin);
    pollPositions(check.stoppedAt);
}

/// Ends the tenure without releasing it, and campaigns at once. The voters' promises (V1) keep the
/// replicas that are behind from electing each other meanwhile.
void ElectionEngine::cancelMove(const std::string &why)
{
    m_outbox.reportCancelledMove(why);
    m_outbox.trace([&] { return why + " -> the switchover is cancelled"; });
    dropMandate();
    m_automaticMovesFrom = m_clock.now() + kCancelledMoveBackoff;
    m_calledUntil = m_clock.now() + m_timing.failoverWithin;
    m_turn = Turn{m_clock.now(), 0, false};
}

/// Whether this machine lets the named successor campaign first (M6). On a busy host, reading the
/// positions takes longer than the usual two turns.
bool ElectionEngine::awaitsSuccessor() const
{
    if (!m_local.dataRules()
        || m_clock.now() >= std::min(m_namedSuccessor.awaitedUntil, m_calledUntil))
        return false;
    const Peer *peer = m_cluster.findPeer(m_namedSuccessor.id);
    if (!peer || !m_cluster.hears(peer->id))
        return false;
    const bool isBehind = peer->service.data && peer->service.data < m_local.service().data;
    return m_namedSuccessor.acceptsLoss || (peer->isEligible && !isBehind);
}

} // namespace clustd::election
