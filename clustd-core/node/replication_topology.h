#pragma once

#include "mastership/services.h"
#include "node/peers.h"

namespace clustd::node {

/// Tells drivers that replicate data whom to follow. Thread: the cluster thread.
class ReplicationTopology
{
public:
    /// All outlive this.
    ReplicationTopology(const OwnMachine &self, const mesh::Mesh &mesh, const Peers &peers,
        const mastership::ElectionLoop &election, mastership::Services &services)
        : m_self(self)
        , m_mesh(mesh)
        , m_peers(peers)
        , m_election(election)
        , m_services(services)
    {
    }

    /// With each step of the election. True: tell() has news.
    [[nodiscard]] bool note(const election::Situation &situation);
    /// Sends the commit rule to the drivers if it has changed. They must have it before they start.
    void sendCommitRule(const election::Situation &situation);
    /// D9: whoever led the former data is nobody to follow for those that come.
    void forget();
    /// To be called every second or so, too.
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
