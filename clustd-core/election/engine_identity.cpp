// S6: which cluster this is, and what becomes of the state of another one.

#include "election/election_engine.h"
#include "election/quorum.h"

#include <algorithm>

namespace clustd::election {

/// Name, ids and secret are the same, the cluster is not: a disk or a state folder was moved, or an
/// address leads elsewhere. Whose state is the wrong one? That of a machine which hears no majority
/// of its own cluster, while the other one has a master, and is the one that its file names.
void ElectionEngine::onForeigner(const Received &event, const SharedVoterSet &itsSet)
{
    const NodeId &from = event.from.machine;
    if (Peer *peer = m_cluster.findPeer(from)) {
        peer->foreignAt = m_clock.now();
        peer->isEligible = false;
    }
    m_outbox.raiseAlarm(ElectionAlarm::ForeignState, from, m_votes.term(),
        from.value()
            + " has the state of another cluster and is ignored. A disk or state_dir was moved, or "
              "an address in cluster.machines is wrong. That machine joins when it hears from this "
              "cluster's master. If there is no master, or each cluster has one (split brain), "
              "give up one of the two clusters. The data that only that cluster has written will "
              "be LOST, and may be the newest: save them first. Then stop clustd on its machines, "
              "delete 'vote' and 'commitment' in their state_dir and start clustd again. See 'A "
              "lost machine has come back' in the troubleshooting guide");
    const auto isOfFile = [this](const NodeId &id) {
        return id == m_self.machine
            || std::find(
                   m_cluster.configured().others.begin(), m_cluster.configured().others.end(), id)
            != m_cluster.configured().others.end();
    };
    // Of two that are a majority by themselves one yields, by what both see alike.
    const auto rank
        = [](const VoterSet &set) { return std::pair(set.epoch().term, set.identity().number); };
    const bool isAlone = m_cluster.set()->size() == 1
        ? itsSet->size() > 1 || rank(*itsSet) > rank(*m_cluster.set())
        : m_cluster.heardVoters() < m_cluster.set()->majority();
    if (!std::holds_alternative<Heartbeat>(event.message) || !isMajority(*itsSet, isOfFile)
        || m_votes.promise().isStartingUp(m_clock.now()) || !isAlone || !m_foreignState.empty())
        return;
    m_foreignState
        = "the state stored here does not belong to the configured cluster, whose master is "
        + from.value();
    if (m_candidacy)
        giveUp("this machine's state file belongs to another cluster");
    m_preVoter.endCampaign();
    if (isLeading())
        startFencing(m_foreignState);
}

} // namespace clustd::election
