#pragma once

#include "util/clock.h"

#include <cstdint>
#include <deque>

namespace clustd::node {

/// Estimates how far the wall clock of a peer differs from this machine's, from the times in the
/// peer's status messages. Only the event history uses the result; no decision depends on it.
class PeerClockOffset
{
public:
    /// Records a message that the peer sent at @p sentMs by its wall clock.
    void recordPeerTimestamp(std::int64_t sentMs, Instant receivedAt);

    /// Returns the milliseconds to add to a peer's timestamp to convert it to this machine's wall
    /// clock. Returns 0 if the clocks agree within a second.
    /// @param wallMs the current time on this machine's wall clock
    /// @param now the current time on this machine's monotonic clock
    [[nodiscard]] std::int64_t offsetMs(std::int64_t wallMs, Instant now) const;

private:
    /// The send time minus the receive time of each recent message. The send time is from the
    /// peer's wall clock. The receive time is from this machine's monotonic clock, so the samples
    /// stay valid if this machine's wall clock jumps.
    std::deque<std::int64_t> m_offsetSamplesMs;
};

} // namespace clustd::node
