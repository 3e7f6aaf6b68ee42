#include "election/barriers.h"

#include <algorithm>

namespace clustd::election {

void Barriers::requestUntil(Instant until)
{
    m_requestedUntil = std::max(m_requestedUntil, until);
}

void Barriers::add(const DataPosition &position, Instant askedAt)
{
    m_readings.push_back({position, askedAt});
}

void Barriers::dropBefore(Instant time)
{
    std::erase_if(m_readings, [time](const Reading &reading) { return reading.askedAt < time; });
}

std::optional<DataPosition> Barriers::oldestPositionSince(Instant time) const
{
    const auto found = std::find_if(m_readings.begin(), m_readings.end(),
        [time](const Reading &reading) { return reading.askedAt >= time; });
    return found == m_readings.end() ? std::nullopt : std::optional(found->position);
}

} // namespace clustd::election
