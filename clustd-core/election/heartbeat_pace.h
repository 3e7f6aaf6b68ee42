#pragma once

#include "election/timing.h"
#include "election/voter_set.h"

#include <cstdint>

namespace clustd::election {

/// T3 for a master of a release that does not say how long a promise to it has to last: by default
/// its lease is six of its heartbeats, and how far those are apart is seen.
class HeartbeatPace
{
public:
    /// Heartbeat @p seq of @p master came at @p now.
    /// @return @p own promise, doubled until it is long enough: not each jitter is to be stored
    [[nodiscard]] Duration promiseAfter(
        const NodeIncarnation &master, std::uint64_t seq, Instant now, const Timing &own)
    {
        const Duration gap = m_master == master && seq == m_seq + 1 ? now - m_at : Duration::zero();
        m_master = master;
        m_seq = seq;
        m_at = now;
        Duration promise = own.promise;
        while (gap > 2 * own.uncappedHeartbeat && promise < 7 * gap)
            promise *= 2;
        return promise;
    }

private:
    NodeIncarnation m_master;
    std::uint64_t m_seq = 0;
    Instant m_at;
};

} // namespace clustd::election
