#include "election/restart_turns.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

RestartTurns::RestartTurns(const StepClock &clock, Outbox &outbox, const ClusterMembers &cluster,
    const LocalMachine &local, const KnownMaster &knownMaster)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_cluster(cluster)
    , m_local(local)
    , m_knownMaster(knownMaster)
{
}

void RestartTurns::trackRestart(bool wasDue)
{
    if (m_local.state().isRestartDue && !wasDue) {
        m_restartDueSince = m_clock.now();
        m_hasRestartTurn = false;
        if (m_local.dataRules())
            m_outbox.requestDataRead();
    } else if (!m_local.state().isRestartDue && wasDue) {
        const bool hadTurn
            = m_knownMaster.isSelf() ? m_assignedTurn == m_cluster.self() : m_hasRestartTurn;
        if (hadTurn || m_restartedAt != kNever)
            m_restartedAt = m_clock.now();
        m_restartDueSince = kNever;
    }
    if (!m_local.dataRules())
        m_restartedAt = kNever;
}

void RestartTurns::trackRestart(const DataRead &read)
{
    constexpr Duration kReplicationTimeout = std::chrono::seconds(30);
    if (m_restartedAt != kNever && read.isWhole
        && read.askedAt > m_restartedAt + (read.isReplicating ? Duration{} : kReplicationTimeout))
        m_restartedAt = kNever;
}

PlannedRestart RestartTurns::plannedRestart() const
{
    if (m_restartedAt != kNever)
        return PlannedRestart::UnderWay;
    return m_restartDueSince == kNever || isServerDown() ? PlannedRestart::None
                                                         : PlannedRestart::Waiting;
}

bool RestartTurns::mayRestart() const
{
    if (m_restartDueSince == kNever)
        return false;
    if (plannedRestart() != PlannedRestart::Waiting || mutated(Mutation::RestartsAtOnce))
        return true;
    if (m_knownMaster.isSelf())
        return m_assignedTurn == m_cluster.self();
    // If the cluster has had no master for failover_within, restart without waiting for a turn. The
    // service is down anyway, and the new settings may repair it.
    if (!m_knownMaster.current())
        return m_clock.now() - m_clock.timing().failoverWithin >= m_knownMaster.expiresAt();
    return m_hasRestartTurn || m_cluster.findPeer(m_knownMaster.current()->machine) == nullptr;
}

void RestartTurns::assignRestartTurn()
{
    const auto stateOf = [this](const NodeId &id) {
        if (id == m_cluster.self())
            return plannedRestart();
        return m_cluster.hears(id) ? m_cluster.findPeer(id)->membership.restart
                                   : PlannedRestart::None;
    };
    std::optional<NodeId> &turn = m_assignedTurn;
    if (turn && stateOf(*turn) != PlannedRestart::None)
        return;
    turn.reset();
    for (const PlannedRestart state : {PlannedRestart::UnderWay, PlannedRestart::Waiting}) {
        for (const Peer &peer : m_cluster.peers().all()) {
            if (!turn && stateOf(peer.id) == state)
                turn = peer.id;
        }
    }
    if (turn || m_restartDueSince == kNever)
        return;
    // The replicas must restart before the primary, but their requests for a turn may still be on
    // the way. Wait for them for one failover time (the setting `failover_within`).
    const bool hasReplicas = std::ranges::any_of(m_cluster.peers().all(), [this](const Peer &peer) {
        return m_cluster.hears(peer.id) && peer.membership.wantsSynchronous;
    });
    if (!hasReplicas || m_clock.now() >= m_restartDueSince + m_clock.timing().failoverWithin)
        turn = m_cluster.self();
}

bool RestartTurns::isServerDown() const
{
    if (m_restartDueSince == kNever)
        return false;
    if (m_local.lastRead() && m_local.lastRead()->askedAt >= m_restartDueSince)
        return !m_local.lastRead()->isWhole || !m_local.lastRead()->isReplicating;
    return m_clock.now() >= m_restartDueSince + 2 * m_clock.timing().failoverWithin;
}

} // namespace clustd::election
