// Keeps a replica that is more than max_lag behind from being elected (rule D12).

#include "election/election_engine.h"
#include "election/trace_text.h"

namespace clustd::election {

/// Whether the master must watch the lag of its replicas.
bool ElectionEngine::limitsLag() const
{
    return m_local.dataRules() && m_local.dataRules()->candidateLagMax != kUnlimitedLag
        && !isSynchronous();
}

/// Issues the same voters with a higher floor if a replica has fallen behind. The primary does not
/// wait for that set.
void ElectionEngine::considerFloor()
{
    if (!m_local.dataRules() || m_cluster.oldSet() || m_mandate->renewal
        || m_cluster.hearsEarlierRelease() || mutated(Mutation::LagNotCommitted))
        return;
    std::vector<NodeId> replicas;
    for (const Peer &peer : m_cluster.peers().all()) {
        const Member *member = m_cluster.set()->find(peer.id);
        if (member ? !member->isWitness : !mutated(Mutation::StandbyMayLag))
            replicas.push_back(peer.id);
    }
    if (!m_cluster.configured().complete)
        replicas.emplace_back(); // A machine that has never connected may be a standby.
    SetPolicy policy = m_cluster.set()->policy();
    const std::optional<DataPosition> floor = m_mandate->lag.findHigherFloor(
        policy.floor, replicas, m_local.dataRules()->candidateLagMax, m_clock.now());
    if (!floor)
        return;
    policy.floor = *floor;
    issueSet(m_cluster.set()->members(), m_cluster.set()->identity(), policy,
        "a replica may exceed max_lag, so the floor rises to " + number(floor->token) + "/"
            + std::to_string(floor->offset));
}

std::vector<NodeId> ElectionEngine::laggingMachines() const
{
    std::vector<NodeId> machines;
    if (!m_mandate && (m_local.state().isDataLate || m_local.isLocalReplicaBelowFloor()))
        machines.push_back(m_self.machine);
    for (const Peer &peer : m_cluster.peers().all()) {
        // Machines publish their positions only while there is no master.
        const bool isLagging = m_master
            ? peer.membership.lacksOnlyWrites && !peer.membership.isLearner
                && !m_cluster.set()->isSynchronous()
            : m_cluster.isBelowFloor(peer.service.data) && peer.service.data->offset != 0;
        if (isLagging && m_cluster.hears(peer.id))
            machines.push_back(peer.id);
    }
    return machines;
}

} // namespace clustd::election
