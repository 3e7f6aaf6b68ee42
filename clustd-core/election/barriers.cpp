#include "election/barriers.h"

#include <algorithm>

namespace clustd::election {

void Barriers::requestPollingUntil(Instant until)
{
    m_pollingRequestedUntil = std::max(m_pollingRequestedUntil, until);
}

void Barriers::add(const DataPosition &position, Instant askedAt)
{
    m_positionSamples.push_back({position, askedAt});
}

void Barriers::dropRequestedBefore(Instant time)
{
    std::erase_if(m_positionSamples,
        [time](const PrimaryPositionSample &reading) { return reading.requestedAt < time; });
}

std::optional<DataPosition> Barriers::firstPositionRequestedSince(Instant time) const
{
    const auto found = std::find_if(m_positionSamples.begin(), m_positionSamples.end(),
        [time](const PrimaryPositionSample &reading) { return reading.requestedAt >= time; });
    return found == m_positionSamples.end() ? std::nullopt : std::optional(found->position);
}

} // namespace clustd::election
