#pragma once

#include "election/timing.h"
#include "election/voter_set.h"

#include <cstdint>

namespace clustd::election {

/// Estimates the lease of a master that runs an earlier release of clustd, which does not send its
/// timing settings (T3). A voter needs the estimate because its promise not to vote for another
/// machine must outlast that lease. By default the lease is six heartbeat intervals, so this class
/// measures the interval.
class HeartbeatPace
{
public:
    /// Records the arrival of a heartbeat, and returns how long this voter must promise not to vote
    /// for another machine. The result is the locally configured duration, doubled until it covers
    /// the master's estimated lease. Such coarse steps avoid a disk write for each bit of jitter.
    [[nodiscard]] Duration promiseAfter(
        const NodeIncarnation &master, std::uint64_t seq, Instant now, const Timing &own)
    {
        const Duration gap = m_master == master && seq == m_lastSequenceNumber + 1
            ? now - m_lastHeartbeatAt
            : Duration::zero();
        m_master = master;
        m_lastSequenceNumber = seq;
        m_lastHeartbeatAt = now;
        Duration promise = own.promise;
        while (gap > 2 * own.uncappedHeartbeat && promise < 7 * gap)
            promise *= 2;
        return promise;
    }

private:
    NodeIncarnation m_master;
    std::uint64_t m_lastSequenceNumber = 0;
    Instant m_lastHeartbeatAt;
};

} // namespace clustd::election
