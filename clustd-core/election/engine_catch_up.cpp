// Decides whether commits wait for replicas (J1), and whether a replica has caught up (J2).

#include "election/election_engine.h"

namespace clustd::election {

// ---- Synchronous replication (J1)

/// Switches to asynchronous replication by issuing a new voter set. The set records a *floor*: the
/// minimum data position of every later master.
///
/// Writes that were committed before the master decided to switch must still survive a failover.
/// The floor is therefore a position read from the primary after that decision. This function
/// issues no set until that position is available.
void ElectionEngine::endSynchronous()
{
    std::optional<DataPosition> floor = DataPosition{};
    if (m_local.dataRules()) {
        m_mandate->barriers.keepPollingPrimaryUntil(m_clock.now() + m_timing.failoverWithin);
        floor = m_mandate->barriers.firstPositionRequestedSince(m_mandate->endsSynchronousSince);
    }
    if (floor)
        issueSet(m_cluster.set()->members(), m_cluster.set()->identity(),
            {Replication::Asynchronous, *floor}, "replication is asynchronous");
}

} // namespace clustd::election
