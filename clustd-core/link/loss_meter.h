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
        Period &period = m_periods[std::size_t(number % 2)];
        if (period.number != number)
            period = {number};
        period.sent += sent;
        period.lost += lost;
    }

    /// The loss rate in parts per million.
    [[nodiscard]] std::int64_t lossPpm(Instant now) const
    {
        Period all;
        for (const Period &period : m_periods) {
            if (period.number + 1 < now.time_since_epoch() / kPeriod)
                continue;
            all.sent += period.sent;
            all.lost += period.lost;
        }
        return all.sent == 0
            ? 0
            : std::clamp<std::int64_t>(all.lost, 0, all.sent) * 1'000'000 / all.sent;
    }

private:
    struct Period
    {
        std::int64_t number = 0;
        std::int64_t sent = 0;
        std::int64_t lost = 0;
    };
    std::array<Period, 2> m_periods;
};

} // namespace clustd::link
