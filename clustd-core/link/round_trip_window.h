#pragma once

#include "util/instant.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>

namespace clustd::link {

/// The shortest recent round trip to one machine. Unlike a mean, it does not rise with a spike, a
/// retransmission or a stalled process. Thread: any single thread.
class RoundTripWindow
{
public:
    void add(Duration roundTrip, Instant now)
    {
        // A stall delays all the pings that are under way, so they count as one sample.
        if (!m_samples.empty() && now - roundTrip < m_samples.back().at) {
            m_samples.back().roundTrip = std::min(m_samples.back().roundTrip, roundTrip);
            return;
        }
        m_samples.push_back({roundTrip, now});
        while (m_samples.size() > kSamplesMin && now - m_samples.front().at > kSpan)
            m_samples.pop_front();
    }

    /// @param initial what TCP measured during the handshake. It overrides the first samples, which
    /// a busy start inflates, unless two of them show that TCP ends at a nearby proxy.
    [[nodiscard]] Duration shortest(Duration initial) const
    {
        if (m_samples.size() < 2)
            return initial;
        const Duration best = std::ranges::min(m_samples, {}, &Sample::roundTrip).roundTrip;
        return isFull() || best > 2 * initial ? best : std::min(best, initial);
    }

    [[nodiscard]] bool isFull() const { return m_samples.size() >= kSamplesMin; }

private:
    static constexpr std::size_t kSamplesMin = 5;
    static constexpr Duration kSpan = std::chrono::seconds(8);

    struct Sample
    {
        Duration roundTrip{};
        Instant at;
    };
    std::deque<Sample> m_samples;
};

} // namespace clustd::link
