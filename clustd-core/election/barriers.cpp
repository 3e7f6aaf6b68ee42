#include "election/barriers.h"

#include <algorithm>

namespace clustd::election {

void Barriers::requestPollingUntil(Instant until)
{
    m_pollingRequestedUntil = std::max(m_pollingRequestedUntil, until);
}

void Barriers::add(const DataPosition &position, Instant requestedAt)
{
    m_positionSamples.push_back({position, requestedAt});
}

void Barriers::dropSamplesRequestedBefore(Instant time)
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
