// Decides when a machine may lack writes that it once acknowledged, and how it then votes (J3).

#include "election/election_engine.h"

#include <algorithm>

namespace clustd::election {

/// No voter checks the data of the only voter. While that machine is a learner, it therefore
/// compares them with those of the standbys. Returns why it must not campaign, or an empty string.
std::string ElectionEngine::onlyVoterRefusal() const
{
    if (!m_local.isLearner() || !m_local.hasOwnData() || m_cluster.set()->size() != 1
        || !m_cluster.isVoter())
        return {};
    for (const Peer &peer : m_cluster.peers().all()) {
        if (m_cluster.isWitnessByFile(peer.id) || std::ranges::count(m_gone, peer.id) > 0)
            continue;
        if (!m_cluster.hears(peer.id) || !peer.service.data)
            return peer.id.value() + " has not reported its data position yet";
        if (peer.service.data > m_local.service().data)
            return peer.id.value() + " has newer data";
    }
    return {};
}

} // namespace clustd::election
