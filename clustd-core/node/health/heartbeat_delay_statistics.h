#pragma once

#include "control/control_api.h"
#include "election/election.h"

#include <deque>
#include <map>

namespace clustd::node {

/// Keeps seven days of statistics on heartbeat delays. A follower measures the heartbeats that it
/// receives, and the master measures the acknowledgements. The delay is the time between two
/// consecutive messages minus the heartbeat interval. It therefore includes stalls of the sender,
/// the network and the receiver. The caller supplies the time.
///
/// Thread: any single thread.
class HeartbeatDelayStatistics
{
public:
    struct HeartbeatArrival
    {
        Term term;
        std::uint64_t sequenceNumber = 0;
        Instant arrivedAt;
    };

    /// Records the arrival of a heartbeat or of a heartbeat acknowledgement. A gap longer than the
    /// election timeout is an outage, and does not count as a delay.
    /// @param pace the master's heartbeat interval and election timeout (`pace.promise`)
    void recordHeartbeat(
        const NodeId &from, const HeartbeatArrival &beat, const election::Pace &pace);
    void recordDiskWriteDuration(Duration took) { m_lastDiskWriteDuration = took; }

    /// Returns the heartbeat delay statistics that the cluster status shows.
    /// @param rtt the longest round-trip time of this machine's links
    [[nodiscard]] control::DelayRow toStatusRow(Duration rtt) const;

private:
    /// The statistics for 24 hours of observed heartbeats.
    struct DailyStatistics
    {
        Duration observationDuration{};
        Duration worstDelay{};
    };

    std::map<NodeId, HeartbeatArrival> m_lastHeartbeats;
    Instant m_observedTimeCountedUntil{};
    std::deque<DailyStatistics> m_dailyStatistics; ///< The newest day is last.
    Duration m_lastDiskWriteDuration{};
};

} // namespace clustd::node
