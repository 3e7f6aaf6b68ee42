#include "election/barriers.h"

#include <algorithm>

namespace clustd::election {

void Barriers::keepPollingPrimaryUntil(Instant until)
{
    m_pollPrimaryPositionUntil = std::max(m_pollPrimaryPositionUntil, until);
}

void Barriers::recordPrimaryPosition(const DataPosition &position, Instant requestedAt)
{
    m_primaryPositionSamples.push_back({position, requestedAt});
}

void Barriers::dropPositionsRequestedBefore(Instant time)
{
    std::erase_if(m_primaryPositionSamples,
        [time](const WritePositionSample &reading) { return reading.requestedAt < time; });
}

std::optional<DataPosition> Barriers::firstPositionRequestedSince(Instant time) const
{
    const auto found
        = std::find_if(m_primaryPositionSamples.begin(), m_primaryPositionSamples.end(),
            [time](const WritePositionSample &reading) { return reading.requestedAt >= time; });
    return found == m_primaryPositionSamples.end() ? std::nullopt : std::optional(found->position);
}

} // namespace clustd::election
