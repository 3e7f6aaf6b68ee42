// Keeps a replica that is more than max_lag behind from being elected (rule D12).

#include "election/election_engine.h"
#include "election/trace_text.h"

namespace clustd::election {

/// Whether data at @p position are too old for a master. The floor does not apply to a new
/// database, about which the first start decides (D8).
bool ElectionEngine::isBelowFloor(const std::optional<DataPosition> &position) const
{
    return m_set && position && !isUnwritten(*position) && *position < m_set->policy().floor
        && !mutated(Mutation::NoFloor);
}

bool ElectionEngine::isLocalReplicaBelowFloor() const
{
    return m_dataRead && isBelowFloor(countedPosition(m_dataRead->position));
}

/// Whether the master must watch the lag of its replicas.
bool ElectionEngine::limitsLag() const
{
    return m_machine.data && m_machine.data->candidateLagMax != kUnlimitedLag && !isSynchronous();
}

/// Issues the same voters with a higher floor if a replica has fallen behind. The primary does not
/// wait for that set.
void ElectionEngine::considerFloor()
{
    if (!m_machine.data || m_oldSet || m_mandate->renewal || hearsEarlierRelease()
        || mutated(Mutation::LagNotCommitted))
        return;
    std::vector<NodeId> replicas;
    for (const Peer &peer : m_peers.all()) {
        const Member *member = m_set->find(peer.id);
        if (member ? !member->isWitness : !mutated(Mutation::StandbyMayLag))
            replicas.push_back(peer.id);
    }
    if (!m_wanted.complete)
        replicas.emplace_back(); // A machine that has never connected may be a standby.
    SetPolicy policy = m_set->policy();
    const std::optional<DataPosition> floor = m_mandate->lag.findHigherFloor(
        policy.floor, replicas, m_machine.data->candidateLagMax, m_now);
    if (!floor)
        return;
    policy.floor = *floor;
    issueSet(m_set->members(), m_set->identity(), policy,
        "a replica may exceed max_lag, so the floor rises to " + number(floor->token) + "/"
            + std::to_string(floor->offset));
}

std::vector<NodeId> ElectionEngine::laggingMachines() const
{
    std::vector<NodeId> machines;
    if (!m_mandate && (m_machine.isDataLate || isLocalReplicaBelowFloor()))
        machines.push_back(m_self.machine);
    for (const Peer &peer : m_peers.all()) {
        // Machines publish their positions only while there is no master.
        const bool isLagging = m_master
            ? peer.membership.lacksOnlyWrites && !peer.membership.isLearner
                && !m_set->isSynchronous()
            : isBelowFloor(peer.service.data) && peer.service.data->offset != 0;
        if (isLagging && hears(peer.id))
            machines.push_back(peer.id);
    }
    return machines;
}

} // namespace clustd::election
