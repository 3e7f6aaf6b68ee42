// Decides how a machine takes part in elections while its data are absent (D10).

#include "election/absent_data.h"
#include "election/election_engine.h"

#include <algorithm>

namespace clustd::election {

bool ElectionEngine::areDataAbsent() const
{
    return m_dataRead && AbsentData::fromPosition(m_dataRead->position);
}

/// Returns the position that the peers learn after @p read. Absent data have none, but a directory
/// that the configuration has only just named is empty (D8).
std::optional<DataPosition> ElectionEngine::publishedPosition(const DataRead &read) const
{
    if (!AbsentData::fromPosition(read.position))
        return countedPosition(read.position);
    return beginsNewDatabase(DataPosition{}) ? std::optional(DataPosition{}) : std::nullopt;
}

/// Whether a machine with absent data may give @p candidate a learner's vote, which counts only if
/// every voter grants. No replica has more than the last primary, so it is enough that the last
/// primary is the candidate, or is among the voters that compare their data.
bool ElectionEngine::mayVoteWithoutData(
    const NodeId &candidate, const std::optional<DataPosition> &candidateData) const
{
    if (beginsNewDatabase(candidateData) || mutated(Mutation::AbsentDataAreEmpty))
        return true;
    const std::optional<AbsentData> absent
        = m_dataRead ? AbsentData::fromPosition(m_dataRead->position) : std::nullopt;
    if (!absent || !candidateData || candidateData->token < absent->lastTenure)
        return false;
    if (absent->lastTenure != Term{} && candidateData->token > absent->lastTenure)
        return true;
    const auto comparesItsData = [&](const NodeId &id) {
        const Peer *peer = m_peers.find(id);
        return peer && !peer->membership.isLearner && (id == candidate || m_set->contains(id));
    };
    return !absent->wasPrimary && m_wanted.complete
        && std::ranges::all_of(m_wanted.others, comparesItsData);
}

} // namespace clustd::election
