#include "node/state/replication_topology_sender.h"

#include "election/lag_tracker.h"
#include "node/node_text.h"
#include "node/state/cluster_plan.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

void ReplicationTopologySender::forget()
{
    m_sentTopology = {};
    m_sentMaster.reset();
    m_hasSeenConflictingDatabases = false;
    m_services.tell(m_sentTopology);
}

bool ReplicationTopologySender::note(const election::Situation &situation)
{
    m_hasSeenConflictingDatabases = m_hasSeenConflictingDatabases || situation.hasRivals;
    if (m_self.dataDriver() == nullptr)
        return situation.master != m_sentMaster;
    const bool hasTokenChanged
        = situation.masterToken != Term{} && situation.masterToken != m_sentTopology.fencingToken;
    return hasTokenChanged || situation.aloneSince != m_sentTopology.reportApprovedForCommitAlone;
}

void ReplicationTopologySender::sendCommitRule(const election::Situation &situation)
{
    if (m_lastSentSyncCommitRule == situation.commitRule || m_self.dataDriver() == nullptr)
        return;
    m_lastSentSyncCommitRule = situation.commitRule;
    drivers::CommitRule rule;
    if (situation.commitRule) {
        for (const NodeId &id : situation.commitRule->acknowledgingMachines)
            rule.members += text(id);
        rule.requiredAckCount = situation.commitRule->requiredAckCount;
    }
    m_services.tell(rule);
}

void ReplicationTopologySender::tell()
{
    const election::Situation situation = m_election.situation();
    if (m_self.isWitness() && !situation.isGivingUpData)
        return;
    // Without replicated data, the drivers need only the master's name. The rest is expensive.
    if (m_self.dataDriver() == nullptr) {
        if (situation.master && std::exchange(m_sentMaster, situation.master) != situation.master) {
            drivers::Topology topology;
            topology.master = text(*situation.master);
            m_services.tell(topology);
        }
        return;
    }
    const election::View view = m_election.view();
    if (!view.master || !view.set)
        return; // The drivers keep the last topology until there is a new master.
    const NodeId &master = view.master->machine;
    drivers::Topology topology;
    topology.master = text(master);
    if (master == m_self.nodeId())
        topology.host = m_self.config.server.remoteAddress.host();
    for (const mesh::PeerView &peer : m_mesh.peers()) {
        if (peer.id == master)
            topology.host = peer.uri.host();
    }
    topology.fencingToken = situation.masterToken;
    topology.keyId = m_mesh.sharedKeyId();
    topology.lossWindowMs = election::LagTracker::lossWindow(m_self.config.timing.failoverWithin)
        / std::chrono::milliseconds(1);
    topology.reportApprovedForCommitAlone = situation.aloneSince;
    topology.didOperatorChooseMasterDatabase = m_hasSeenConflictingDatabases;
    if (view.set->identity().isSettled)
        topology.clusterNumber = view.set->identity().number;
    bool hasData = master == m_self.nodeId() || topology.fencingToken != Term{};
    if (const HeardPeer *known = m_peers.find(master)) {
        for (const control::DriverRow &driver : known->detail.drivers) {
            topology.masterWritePosition
                = std::max(topology.masterWritePosition, driver.writtenBytes.value_or(0));
            hasData = hasData || driver.name == m_self.dataDriver()->name;
        }
        // Do not send the first topology if the master was elected before a reload added the
        // database or changed its data directory. Another machine may have a newer copy of that
        // database, so replication must wait for a new election (rule D9).
        hasData = hasData
            && !(known->detail.needsElectionForNewDatabase && m_sentTopology.master.isEmpty());
    }
    if (!hasData)
        return;
    // A replica must follow the master even while the configuration files contradict each other.
    mesh::Mesh::Roster roster = m_mesh.roster();
    roster.complete = true;
    const election::WantedMembers members = wantedMachines(m_self, roster).wanted;
    // List the machines that hold data. Take the roles from the configuration, not from the voter
    // set. The voter set temporarily marks a machine as a witness while its replica is unavailable
    // (rule D4), but that machine must stay in this list.
    for (const election::Member &member : *members) {
        if (!member.isWitness && view.set->contains(member.id))
            topology.machines += text(member.id);
    }
    if (std::exchange(m_sentTopology, topology) != topology)
        m_services.tell(topology);
}

} // namespace clustd::node
