#pragma once

#include "util/instant.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace clustd::link {

/// Measures the fraction of TCP segments to one machine that were retransmitted in the last 30 to
/// 60 s. One meter is shared by successive links to that machine, because a lossy link is often
/// replaced.
/// Thread: any, but only one at a time.
class LossMeter
{
public:
    static constexpr Duration kPeriod = std::chrono::seconds(30);

    /// Records how many TCP segments were sent and lost since the previous call.
    /// @param lost the number of lost segments. It is negative if earlier retransmissions turn out
    /// to have been unnecessary.
    void add(std::int64_t sent, std::int64_t lost, Instant now)
    {
        const std::int64_t number = now.time_since_epoch() / kPeriod;
        PeriodCounters &period = m_lastTwoPeriods[std::size_t(number % 2)];
        if (period.periodIndex != number)
            period = {number};
        period.segmentsSent += sent;
        period.segmentsLost += lost;
    }

    /// The loss rate in parts per million.
    [[nodiscard]] std::int64_t lossPpm(Instant now) const
    {
        PeriodCounters all;
        for (const PeriodCounters &period : m_lastTwoPeriods) {
            if (period.periodIndex + 1 < now.time_since_epoch() / kPeriod)
                continue;
            all.segmentsSent += period.segmentsSent;
            all.segmentsLost += period.segmentsLost;
        }
        return all.segmentsSent == 0
            ? 0
            : std::clamp<std::int64_t>(all.segmentsLost, 0, all.segmentsSent) * 1'000'000
                / all.segmentsSent;
    }

private:
    struct PeriodCounters
    {
        std::int64_t periodIndex = 0;
        std::int64_t segmentsSent = 0;
        std::int64_t segmentsLost = 0;
    };
    std::array<PeriodCounters, 2> m_lastTwoPeriods;
};

} // namespace clustd::link
