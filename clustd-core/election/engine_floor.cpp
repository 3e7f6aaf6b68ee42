// Keeps a replica that is more than max_lag behind from being elected (rule D12).

#include "election/election_engine.h"
#include "election/trace_text.h"

namespace clustd::election {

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

} // namespace clustd::election
