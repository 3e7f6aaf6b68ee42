#pragma once

#include "mastership/services.h"
#include "node/peers.h"

namespace clustd::node {

/// Tells the drivers that replicate data which master to follow. Thread: the cluster thread.
class ReplicationTopology
{
public:
    /// All references must outlive this object.
    ReplicationTopology(const OwnMachine &self, const mesh::Mesh &mesh, const Peers &peers,
        const mastership::ElectionLoop &election, mastership::Services &services)
        : m_self(self)
        , m_mesh(mesh)
        , m_peers(peers)
        , m_election(election)
        , m_services(services)
    {
    }

    /// Call it after each step of the election. Returns true if tell() has a change to send.
    [[nodiscard]] bool note(const election::Situation &situation);
    /// Sends the commit rule to the drivers if it has changed. They must have it before they start.
    void sendCommitRule(const election::Situation &situation);
    /// Clears the topology, so that drivers with new data do not follow the master of the previous
    /// data (D9).
    void forget();
    /// Sends the topology to the drivers if it has changed. Call it when note() returns true, and
    /// about once a second.
    void tell();

private:
    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    mastership::Services &m_services;
    drivers::Topology m_sentTopology;
    /// Empty until a rule has been sent. The drivers may still have one from an earlier daemon.
    std::optional<election::SharedCommitRule> m_sentRule;
    bool m_hasSeenRivals = false;
};

} // namespace clustd::node
