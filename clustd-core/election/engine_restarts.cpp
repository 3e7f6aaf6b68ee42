// Rolling restarts of the database servers: one server at a time, and the primary last (J6).

#include "election/election_engine.h"

#include <algorithm>

namespace clustd::election {

/// Records when a planned restart of the local database server becomes due, and when it begins. The
/// daemon sets SelfChanged::isRestartDue while the restart is pending, and clears it as it begins
/// the restart. Call this function whenever that flag may have changed.
/// @param wasDue the flag's previous value
void ElectionEngine::trackRestart(bool wasDue)
{
    if (m_local.state().isRestartDue && !wasDue) {
        m_restartDueSince = m_clock.now();
        m_hasRestartTurn = false;
        if (m_local.dataRules())
            m_outbox.requestDataRead();
    } else if (!m_local.state().isRestartDue && wasDue) {
        const bool hadTurn
            = m_mandate ? m_mandate->restartTurn == m_self.machine : m_hasRestartTurn;
        if (hadTurn || m_restartedAt != kNever)
            m_restartedAt = m_clock.now();
        m_restartDueSince = kNever;
    }
    if (!m_local.dataRules())
        m_restartedAt = kNever;
}

/// Returns true if a restart is due and the local database server is down or not replicating. Such
/// a server restarts without waiting for its turn, so that it does not delay the other machines.
bool ElectionEngine::isServerDown() const
{
    if (m_restartDueSince == kNever)
        return false;
    if (m_local.lastRead() && m_local.lastRead()->askedAt >= m_restartDueSince)
        return !m_local.lastRead()->isWhole || !m_local.lastRead()->isReplicating;
    return m_clock.now() >= m_restartDueSince + 2 * m_timing.failoverWithin;
}

/// Marks the planned restart as finished once the local database server replicates again, or after
/// a timeout if it runs without replicating.
///
/// The timeout prevents a deadlock. The primary restarts only after the replicas have finished, but
/// a replica may be unable to replicate until the primary has restarted with the new settings.
void ElectionEngine::trackRestart(const DataRead &read)
{
    constexpr Duration kReplicationTimeout = std::chrono::seconds(30);
    if (m_restartedAt != kNever && read.isWhole
        && read.askedAt > m_restartedAt + (read.isReplicating ? Duration{} : kReplicationTimeout))
        m_restartedAt = kNever;
}

/// Returns this machine's state in a rolling restart. If the database server does not come back
/// after its restart, the state stays UnderWay. That blocks further restarts, so a bad setting
/// reaches no other server.
PlannedRestart ElectionEngine::plannedRestart() const
{
    if (m_restartedAt != kNever)
        return PlannedRestart::UnderWay;
    return m_restartDueSince == kNever || isServerDown() ? PlannedRestart::None
                                                         : PlannedRestart::Waiting;
}

bool ElectionEngine::mayRestart() const
{
    if (m_restartDueSince == kNever)
        return false;
    if (plannedRestart() != PlannedRestart::Waiting || mutated(Mutation::RestartsAtOnce))
        return true;
    if (m_mandate)
        return m_mandate->restartTurn == m_self.machine;
    // If the cluster has had no master for failover_within, restart without waiting for a turn. The
    // service is down anyway, and the new settings may repair it.
    if (!m_master)
        return m_clock.now() - m_timing.failoverWithin >= m_masterUntil;
    const Peer *master = m_cluster.findPeer(m_master->machine);
    return m_hasRestartTurn || !master || master->isEarlierRelease;
}

void ElectionEngine::assignRestartTurn()
{
    const auto stateOf = [this](const NodeId &id) {
        if (id == m_self.machine)
            return plannedRestart();
        return m_cluster.hears(id) ? m_cluster.findPeer(id)->membership.restart
                                   : PlannedRestart::None;
    };
    std::optional<NodeId> &turn = m_mandate->restartTurn;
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
    if (!hasReplicas || m_clock.now() >= m_restartDueSince + m_timing.failoverWithin)
        turn = m_self.machine;
}

} // namespace clustd::election
