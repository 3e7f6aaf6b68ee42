#pragma once

#include "election/timing.h"
#include "election/voter_set.h"

#include <cstdint>

namespace clustd::election {

/// Estimates how long a promise must last for a master of an earlier release, which does not send
/// its timing (T3). By default such a master's lease is six heartbeat intervals, and the interval
/// can be measured.
class HeartbeatPace
{
public:
    /// Records that heartbeat @p seq of @p master arrived at @p now.
    /// @return the promise duration of @p own, doubled until it is long enough. Coarse steps avoid
    /// a disk write for each bit of jitter.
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
