#include "node/state/clock_offset.h"

#include <algorithm>
#include <cstdlib>

namespace clustd::node {

namespace {

/// The number of clock samples to keep, one per message. After a stall, this daemon reads several
/// messages late, which makes their samples inaccurate. The limit is high enough that an accurate
/// sample from before the stall remains.
constexpr std::size_t kClockSamplesMax = 12;
constexpr std::int64_t kClockSkewToleranceMs = 1000;
constexpr std::int64_t kUnixTimeMsMax = 253'402'300'799'000; ///< The end of the year 9999.

std::int64_t millisecondsSinceBoot(Instant instant)
{
    return instant.time_since_epoch() / std::chrono::milliseconds(1);
}

} // namespace

void PeerClockOffset::recordPeerTimestamp(std::int64_t sentMs, Instant receivedAt)
{
    m_offsetSamplesMs.push_back(
        std::clamp<std::int64_t>(sentMs, 0, kUnixTimeMsMax) - millisecondsSinceBoot(receivedAt));
    if (m_offsetSamplesMs.size() > kClockSamplesMax)
        m_offsetSamplesMs.pop_front();
}

std::int64_t PeerClockOffset::offsetMs(std::int64_t wallMs, Instant now) const
{
    if (m_offsetSamplesMs.empty())
        return 0;
    // Use the highest sample. A sample is a message's send time minus its receive time, so the
    // highest one comes from the least delayed message.
    const std::int64_t peerMs = millisecondsSinceBoot(now)
        + *std::max_element(m_offsetSamplesMs.begin(), m_offsetSamplesMs.end());
    return std::abs(wallMs - peerMs) < kClockSkewToleranceMs ? 0 : wallMs - peerMs;
}

} // namespace clustd::node
