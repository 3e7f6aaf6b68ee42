#include "election/move_checker.h"

#include "election/hand_over.h"
#include "election/mutation.h"
#include "election/vote_tally.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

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

std::string acceptLossRemedy(const Peer &successor)
{
    if (successor.membership.hasNoData)
        return "; it has no data yet";
    return "; repair the replication, or discard unreplicated writes with 'clustd switchover --to "
        + successor.id.value() + " --accept-loss'";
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

MoveChecker::MoveChecker(StepClock &clock, const ClusterMembers &cluster, const LocalMachine &local,
    const ReplicaTracker &replicas, DataJudge &dataJudge)
    : m_clock(clock)
    , m_cluster(cluster)
    , m_local(local)
    , m_replicas(replicas)
    , m_dataJudge(dataJudge)
{
}

MoveVerdict MoveChecker::judge(Mandate &mandate, const PendingMove &move) const
{
    const HandOverAsked &request = move.request;
    MoveVerdict refusal = successorRefusal(
        request, m_cluster.peers(), 2 * m_clock.timing().heartbeat, m_clock.now());
    if (!isPlanned(request.reason))
        return refusal.obstacle.empty() ? MoveVerdict{{}, false, successor(mandate, request.to)}
                                        : refusal;
    if (!request.byPerson && m_clock.now() < m_automaticMovesFrom)
        return {"a switchover was cancelled less than a minute ago"};
    if (comparesPositions(request))
        mandate.barriers.keepPollingPrimaryUntil(m_clock.now() + m_clock.timing().failoverWithin);
    if (request.to) {
        const Peer *peer = m_cluster.findPeer(*request.to);
        return peer ? judgeSuccessor(mandate, *peer, move) : refusal;
    }
    // Ineligible machines come last. They may be worth waiting for, and they supply the reason.
    std::vector<const Peer *> candidates
        = m_cluster.peers().eligible(2 * m_clock.timing().heartbeat, m_clock.now());
    for (const Peer &peer : m_cluster.peers().all()) {
        if (!peer.isEligible)
            candidates.push_back(&peer);
    }
    const bool waitsForPreferred = m_clock.now()
        < std::min(request.waitUntil, move.requestedAt + kPreferredSuccessorTimeout);
    MoveVerdict best = refusal.obstacle.empty() || refusal.isTemporary
        ? MoveVerdict{"no other eligible machine is reachable"}
        : refusal;
    for (const Peer *peer : candidates) {
        MoveVerdict verdict = judgeSuccessor(mandate, *peer, move);
        if (verdict.successor || (verdict.isTemporary && waitsForPreferred))
            return verdict;
        if (!best.isTemporary
            && (verdict.isTemporary || (peer->isEligible && m_local.isUnlisted(peer->id))))
            best = std::move(verdict);
    }
    return best;
}

MoveVerdict MoveChecker::judgeAfterStop(Mandate &mandate)
{
    FinalCheck &check = *mandate.finalCheck;
    if (!check.position && m_local.lastRead() && m_local.lastRead()->askedAt >= check.stoppedAt)
        check.position = m_local.lastRead()->position;
    const std::optional<NodeId> next = successor(mandate, mandate.handOver->to);
    const Peer *peer = next ? m_cluster.findPeer(*next) : nullptr;
    const Instant deadline
        = check.stoppedAt + std::max(m_clock.timing().failoverWithin, kSuccessorTimeout);
    std::string obstacle = "no other eligible machine is reachable";
    if (peer && check.position)
        obstacle = missingWrites(*peer, *check.position);
    // A master that cannot serve again relies on the barrier from before the stop.
    const bool canServe = check.position && m_local.state().barred.empty();
    m_dataJudge.refuseLagUntil(
        canServe ? m_clock.now() + m_clock.timing().failoverWithin : Instant::min());
    if (obstacle.empty() || (m_clock.now() >= deadline && !canServe))
        return {{}, false, next};
    const bool isReady = m_local.lastRead() && m_local.lastRead()->isWhole;
    if (m_clock.now() >= deadline + (isReady ? Duration::zero() : kOwnDatabaseTimeout))
        return {peer ? obstacle + acceptLossRemedy(*peer) : obstacle};
    mandate.barriers.keepPollingPrimaryUntil(m_clock.now() + m_clock.timing().failoverWithin);
    pollPositions(mandate, check.stoppedAt);
    return {obstacle, true};
}

void MoveChecker::recordCancellation()
{
    m_automaticMovesFrom = m_clock.now() + kCancelledMoveBackoff;
}

std::optional<NodeId> MoveChecker::successor(
    const Mandate &mandate, const std::optional<NodeId> &to) const
{
    // M7: the operator's choice stands although the machine's data make it ineligible.
    if (to && mandate.handOver && mandate.handOver->acceptsLoss && m_cluster.hears(*to))
        return to;
    std::optional<NodeId> next
        = successorAmong(m_cluster.peers(), to, 2 * m_clock.timing().heartbeat, m_clock.now());
    const bool isPlannedMove = mandate.handOver && isPlanned(mandate.handOver->reason);
    if (!isPlannedMove || !next || !m_local.isUnlisted(*next))
        return next;
    // The successor that M7 checked has dropped out during the stop.
    for (const Peer *peer :
        m_cluster.peers().eligible(2 * m_clock.timing().heartbeat, m_clock.now())) {
        if (!m_local.isUnlisted(peer->id))
            return peer->id;
    }
    return std::nullopt;
}

bool MoveChecker::comparesPositions(const HandOverAsked &request) const
{
    return isPlanned(request.reason) && m_local.dataRules() && !request.acceptsLoss
        && !m_local.state().unhealthy;
}

void MoveChecker::pollPositions(const Mandate &mandate, Instant waitingSince)
{
    if (mandate.barriers.areRequested(m_clock.now()))
        m_clock.tickNoLaterThan(m_clock.lastTickAt() < waitingSince ? m_clock.now()
                                                                    : m_clock.lastTickAt()
                    + std::max(
                        m_clock.lastTickAt() - waitingSince, m_clock.timing().heartbeat / 8));
}

MoveVerdict MoveChecker::judgeVoters(bool acceptsLoss) const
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

MoveVerdict MoveChecker::judgeSuccessor(
    const Mandate &mandate, const Peer &peer, const PendingMove &move) const
{
    const std::string &name = peer.id.value();
    const bool acceptsLoss = move.request.acceptsLoss;
    if (!peer.isHeardWithin(2 * m_clock.timing().heartbeat, m_clock.now()))
        return {name + " is not reachable"};
    if (peer.isInMaintenance || m_cluster.isWitnessByFile(peer.id))
        return {name + " is not eligible"};
    if (m_local.isUnlisted(peer.id))
        return {name + " is missing from cluster.machines on " + m_cluster.self().value()
            + ", which would not replicate from it; add it there, and run 'clustd apply'"};
    MoveVerdict preflight = judgePreflight(move.request, peer.id, peer.service);
    if (preflight.preflight == PreflightObstacle::Failed)
        return preflight;
    if (peer.membership.isInQuietStart && !mutated(Mutation::MoveDuringQuietStart))
        return {name + " has just started, and cannot be elected yet", true};
    // While the master may commit alone, the voters refuse every other machine (D4).
    const bool isBarredByVoters = m_cluster.set()->isSynchronous() && m_replicas.isAlone(mandate);
    const WantedMembers &wanted = m_cluster.configured().wanted;
    if (!acceptsLoss && m_cluster.set()->barsStandbys() && !m_cluster.set()->contains(peer.id)
        && wanted && std::ranges::count(*wanted, peer.id, &Member::id) == 0)
        return {name
            + " is a standby, and its synchronous commits would wait for every voter; give it the "
              "role voter"};
    if (!acceptsLoss && (peer.membership.lacksOnlyWrites || isBarredByVoters))
        return {name + " has not caught up with the master" + acceptLossRemedy(peer), true};
    // A replica is ineligible for a moment whenever its server starts. So is any machine that has
    // just returned, which is worth waiting for if an operator has named it.
    const bool isNamed = move.request.to && move.request.byPerson;
    if (!peer.isEligible && !peer.membership.lacksOnlyWrites)
        return {name + " is not eligible", m_local.dataRules() || isNamed};
    if (preflight.preflight == PreflightObstacle::Pending)
        return preflight;
    // A server that restarts during the stop misses the last writes, which cancels the move (M8).
    // This is no reason to refuse, because a failed restart elsewhere withholds the turn forever.
    if (comparesPositions(move.request) && peer.membership.restart != PlannedRestart::None
        && m_clock.now() < move.request.waitUntil && !mutated(Mutation::MoveBeforeRestart))
        return {name + " is restarting its database server", true};
    if (comparesPositions(move.request) && !mutated(Mutation::MoveWithoutBarrier)) {
        const auto barrier = mandate.barriers.firstPositionRequestedSince(move.requestedAt);
        const std::string missing = barrier
            ? missingWrites(peer, *barrier)
            : "the master cannot read its data position, so " + name + " may be behind";
        if (!missing.empty())
            return {missing + acceptLossRemedy(peer), true};
    }
    MoveVerdict voters = judgeVoters(acceptsLoss);
    return voters.obstacle.empty() ? MoveVerdict{{}, false, peer.id} : std::move(voters);
}

} // namespace clustd::election
