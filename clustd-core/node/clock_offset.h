#pragma once

#include "util/clock.h"

#include <cstdint>
#include <deque>

namespace clustd::node {

/// Estimates how far the wall clock of a peer differs from this machine's, from the times in the
/// peer's status messages. Only the event history uses the result; no decision depends on it.
class ClockOffset
{
public:
    /// Records a message that the peer sent at @p sentMs by its wall clock.
    void record(std::int64_t sentMs, Instant receivedAt);

    /// Returns the milliseconds to add to a time of the peer, or 0 if the clocks agree to a second.
    /// @p wallMs and @p now are the current time on this machine's two clocks.
    [[nodiscard]] std::int64_t offsetMs(std::int64_t wallMs, Instant now) const;

private:
    /// The peer's wall clock minus this machine's boot clock, for the latest messages.
    std::deque<std::int64_t> m_samplesMs;
};

} // namespace clustd::node
