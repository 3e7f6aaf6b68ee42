// Decides when a machine may lack writes that it once acknowledged, and how it then votes (J3).

#include "election/election_engine.h"

#include <algorithm>

namespace clustd::election {

/// Makes this machine a learner if @p read shows that its database was replaced or restored.
void ElectionEngine::trackDataGeneration(const DataRead &read)
{
    // The driver's count outlives the election's state, so the first value can be any.
    if (m_commitment.dataDirectoryHash == 0 && !m_commitment.isLearner)
        m_commitment.dataGeneration = read.generation;
    const bool isReplaced
        = std::exchange(m_commitment.dataGeneration, read.generation) != read.generation;
    if (isReplaced && hasOwnData())
        m_commitment.dataDirectoryHash = 0;
    if (m_recovery)
        return;
    if (isReplaced)
        m_gate.touch();
    // Before the first master there is nothing to catch up with.
    if (isReplaced && m_set->epoch().term > Term{} && !mutated(Mutation::RestoredDataVote)) {
        const char *why = "the database on this machine was replaced or restored";
        m_commitment.isLearner = true;
        trace([&] { return std::string(why) + " -> it must catch up before its vote counts"; });
        endCampaign();
        if (m_candidacy)
            giveUp(why);
        on(FenceNow{why}); // A tenure covers only the data with which it was won (D9).
    }
    if (!areDataAbsent() || m_commitment.dataDirectoryHash == 0)
        recordDataDirectory();
}

/// Takes over what the state directory knows of the data, although it has lost the vote.
void ElectionEngine::inheritData(const Commitment &leftover)
{
    m_commitment.dataGeneration = leftover.dataGeneration;
    m_commitment.dataDirectoryHash = leftover.dataDirectoryHash;
    // Earlier releases did not record the directory.
    if (leftover.dataDirectoryHash == 0 && !leftover.isLearner && m_machine.data)
        m_commitment.dataDirectoryHash = m_machine.data->dataDirectoryHash;
}

/// Whether the local data are known to belong to this cluster. They may be outdated nevertheless.
bool ElectionEngine::hasOwnData() const
{
    return m_machine.data && m_commitment.dataDirectoryHash != 0
        && m_commitment.dataDirectoryHash == m_machine.data->dataDirectoryHash;
}

/// Whether the cluster changes over to another database, as after pg_upgrade. This machine names a
/// new data directory, and the candidate has heard from all machines that none has written data
/// (D8).
bool ElectionEngine::beginsNewDatabase(const std::optional<DataPosition> &candidateData) const
{
    return (isLearner() || areDataAbsent()) && m_commitment.dataDirectoryHash != 0 && !hasOwnData()
        && candidateData && isUnwritten(*candidateData);
}

/// No voter checks the data of the only voter. While that machine is a learner, it therefore
/// compares them with those of the standbys. Returns why it must not campaign, or an empty string.
std::string ElectionEngine::onlyVoterRefusal() const
{
    if (!isLearner() || !hasOwnData() || m_set->size() != 1 || !isVoter())
        return {};
    for (const Peer &peer : m_peers.all()) {
        if (isWitnessByFile(peer.id) || std::ranges::count(m_gone, peer.id) > 0)
            continue;
        if (!hears(peer.id) || !peer.service.data)
            return peer.id.value() + " has not reported its data position yet";
        if (peer.service.data > m_machine.service.data)
            return peer.id.value() + " has newer data";
    }
    return {};
}

void ElectionEngine::recordDataDirectory()
{
    if (!m_machine.data || m_commitment.isLearner)
        return;
    const std::uint64_t hash = m_machine.data->dataDirectoryHash;
    if (std::exchange(m_commitment.dataDirectoryHash, hash) != hash)
        m_gate.touch();
}

/// Whether this machine may lack committed writes, and must therefore vote as a learner. Such a
/// vote counts only in a unanimous election (J3). The result is true for a learner, and while the
/// data are absent (D10). It is also true for a machine that has given up its database, until the
/// voter set lists it as a witness.
/// @param candidateData the candidate's data position. If it is kLossAccepted (`--accept-loss`),
/// the result is false.
bool ElectionEngine::votesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    if (candidateData == kLossAccepted || mutated(Mutation::LearnerVotes))
        return false;
    if (!m_machine.data) {
        const Member *own = m_set->find(m_self.machine);
        const bool hasServiceData
            = m_set->isSynchronous() || (candidateData && !mutated(Mutation::WitnessTakesNoData));
        return hasServiceData && own && !own->isWitness;
    }
    return (isLearner() || areDataAbsent()) && !beginsNewDatabase(candidateData);
}

/// Whether this machine, as a learner, must refuse to vote for @p candidate. It refuses if:
/// - The candidate has no data, although the voter set requires a minimum position of a master.
/// - The candidate runs an earlier release, which would count a learner's vote as a full vote.
bool ElectionEngine::refusesAsLearner(
    const NodeId &candidate, const std::optional<DataPosition> &candidateData) const
{
    if (!votesAsLearner(candidateData))
        return false;
    const Peer *peer = m_peers.find(candidate);
    return (peer && peer->isEarlierRelease)
        || (!candidateData && m_set->policy().floor != DataPosition{});
}

/// Promotes this machine from learner to full voter once the master confirms that the local replica
/// has caught up. A master that runs an earlier release never sends that confirmation. In that
/// case, it is enough that the local replica is replicating from the master.
void ElectionEngine::considerCaughtUp(const NodeId &master, const Heartbeat &heartbeat)
{
    const std::uint64_t generation = m_commitment.dataGeneration;
    if (heartbeat.isCaughtUp && heartbeat.caughtUpGeneration.value_or(generation) == generation)
        endLearning(master.value() + " has confirmed that the data here have caught up");
    const Peer *peer = m_peers.find(master);
    if (!isLearner() || !peer || !peer->isEarlierRelease)
        return;
    m_effects.isDataWanted = true;
    if (m_dataRead && m_dataRead->isWhole && m_dataRead->isReplicating && peer->service.data
        && m_dataRead->position.token == peer->service.data->token)
        endLearning("this machine replicates from " + master.value());
}

/// Returns the data position that this machine uses in elections. A learner's data may come from
/// another cluster (D8). Unless they are known not to, the term in the position is set to 0, so
/// that they cannot outrank this cluster's data.
DataPosition ElectionEngine::countedPosition(const DataPosition &position) const
{
    // A crash can cut an unfinished record off the primary's log. That does not put the primary
    // below its own floor (D12).
    if (!m_recovery && !isLearner() && position.token == m_commitment.issuedFloor.token
        && !mutated(Mutation::FloorBarsItsPrimary))
        return std::max(position, m_commitment.issuedFloor);
    const bool isForeignData
        = !hasOwnData() && (m_recovery ? m_recovery->knowsOfMaster() : isLearner());
    return isForeignData && !mutated(Mutation::BroughtDataCompete)
        ? DataPosition{Term{}, position.offset}
        : position;
}

void ElectionEngine::endLearning(const std::string &why)
{
    if (!std::exchange(m_commitment.isLearner, false))
        return;
    m_gate.touch();
    recordDataDirectory();
    trace([&] { return why + " -> this machine's vote now counts fully"; });
}

} // namespace clustd::election
