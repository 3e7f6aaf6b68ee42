#pragma once

#include "election/timing.h"
#include "election/voter_set.h"

#include <cstdint>

namespace clustd::election {

/// Lets a voter choose a promise that outlasts the master's lease when the lease duration is
/// unknown. That happens if the master runs an earlier release, which does not send its timing
/// settings (rule T3). The class measures the interval between heartbeats, and assumes that the
/// lease lasts six intervals, as it does by default.
class HeartbeatPace
{
public:
    /// Records the arrival of a heartbeat, and returns the duration of the promise that this voter
    /// must give. The result is the locally configured promise, doubled until it covers the
    /// master's estimated lease. Doubling keeps the result stable when the heartbeat interval
    /// jitters. This matters because each change of the result costs a disk write.
    [[nodiscard]] Duration promiseAfter(
        const NodeIncarnation &master, std::uint64_t seq, Instant now, const Timing &localTiming)
    {
        const Duration gap = m_master == master && seq == m_lastSequenceNumber + 1
            ? now - m_lastHeartbeatAt
            : Duration::zero();
        m_master = master;
        m_lastSequenceNumber = seq;
        m_lastHeartbeatAt = now;
        Duration promise = localTiming.promise;
        while (gap > 2 * localTiming.uncappedHeartbeat && promise < 7 * gap)
            promise *= 2;
        return promise;
    }

private:
    NodeIncarnation m_master;
    std::uint64_t m_lastSequenceNumber = 0;
    Instant m_lastHeartbeatAt;
};

} // namespace clustd::election
