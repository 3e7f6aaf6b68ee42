#include "election/lag_tracker.h"

#include "election/mutation.h"

#include <algorithm>
#include <numeric>

namespace clustd::election {

bool LagTracker::startPollIfDue(Instant now)
{
    if (now < m_nextPollAt || now >= m_samplesUntil)
        return false;
    m_nextPollAt = now + kPollInterval;
    return true;
}

void LagTracker::recordPrimary(const DataPosition &position, Instant now)
{
    m_promotedAt = m_promotedAt.value_or(now);
    expireSamples(now);
    if (now < m_samplesUntil)
        m_recentSamples.push_back({position, now});
}

void LagTracker::recordReplica(const NodeId &id, const DataPosition &position)
{
    m_reported[id] = position;
}

std::optional<DataPosition> LagTracker::findHigherFloor(const DataPosition &floor,
    const std::vector<NodeId> &replicas, std::uint64_t lagMax, Instant now)
{
    expireSamples(now);
    if (m_expected.offset <= lagMax)
        return std::nullopt;
    const DataPosition required = positionAt(m_expected.offset - lagMax);
    if (floor >= required)
        return std::nullopt;
    // The floor rises further than required, so that the voters need not store one for each write.
    // It goes only halfway to the slowest replica within the limit, whose position falls back to
    // the last complete record at a restart.
    std::uint64_t slowest = m_expected.offset;
    bool isAnyBehind = false;
    for (const NodeId &id : replicas) {
        const auto reported = m_reported.find(id);
        if (reported == m_reported.end())
            isAnyBehind = isAnyBehind || !mutated(Mutation::SilentReplicaKeepsUp);
        else if (reported->second < required)
            isAnyBehind = true;
        else
            slowest = std::clamp(reported->second.offset, required.offset, slowest);
    }
    return isAnyBehind ? std::optional(positionAt(std::midpoint(required.offset, slowest)))
                       : std::nullopt;
}

bool LagTracker::hasTokenSpread(Term token, const std::vector<NodeId> &replicas, Instant now) const
{
    const auto hasToken = [&](const NodeId &id) {
        const auto reported = m_reported.find(id);
        return reported != m_reported.end() && reported->second.token == token;
    };
    return m_promotedAt
        && (now >= *m_promotedAt + kGracePeriod || std::ranges::all_of(replicas, hasToken));
}

void LagTracker::expireSamples(Instant now)
{
    while (!m_recentSamples.empty() && m_recentSamples.front().readAt + kGracePeriod <= now) {
        m_expected = m_recentSamples.front().position;
        m_recentSamples.pop_front();
    }
}

/// Returns the position of a replica that has the primary's history up to @p offset.
DataPosition LagTracker::positionAt(std::uint64_t offset) const
{
    // If a term was skipped, its master may have written another branch. Data of that branch would
    // pass any floor with the inherited token.
    const bool isInherited = m_inherited && offset <= m_inherited->offset
        && m_inherited->token.value() + 1 == m_expected.token.value();
    return {isInherited ? m_inherited->token : m_expected.token, offset};
}

} // namespace clustd::election
