#pragma once

#include "mastership/services.h"
#include "node/state/peers.h"

namespace clustd::node {

/// Tells the drivers that replicate data which master to follow. Thread: the cluster thread.
class ReplicationTopologySender
{
public:
    /// All references must outlive this object.
    ReplicationTopologySender(const OwnMachine &self, const mesh::Mesh &mesh, const Peers &peers,
        const mastership::ElectionLoop &election, mastership::Services &services)
        : m_self(self)
        , m_mesh(mesh)
        , m_peers(peers)
        , m_election(election)
        , m_services(services)
    {
    }

    /// Records whether the election has found conflicting databases. Call it after each step of the
    /// election.
    /// @return true if the drivers' topology is out of date; send them the new one with tell()
    [[nodiscard]] bool note(const election::Situation &situation);
    /// Sends the commit rule (which replicas must acknowledge a commit, and how many) to the
    /// drivers if the rule has changed. The drivers need the rule before they start.
    void sendCommitRule(const election::Situation &situation);
    /// Forgets the current master, and tells the drivers to follow none. Call it when a reload
    /// configures a different database. A new election must then determine which machine has the
    /// newest data of that database (rule D9).
    void forget();
    /// Sends the replication topology (the master and the machines with replicas) to the drivers if
    /// it has changed. Call it when note() returns true, and about once a second.
    void tell();

private:
    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    mastership::Services &m_services;
    drivers::Topology m_sentTopology;
    std::optional<NodeId> m_sentMaster; ///< Used only if no driver replicates data.
    /// The last commit rule (which replicas must acknowledge a commit) that was sent to the
    /// drivers. Empty until this daemon has sent one; the drivers may still have a rule from an
    /// earlier daemon.
    std::optional<election::SharedCommitRule> m_lastSentSyncCommitRule;
    bool m_hasSeenConflictingDatabases = false;
};

} // namespace clustd::node
