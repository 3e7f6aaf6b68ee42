#pragma once

#include "control/control_api.h"
#include "election/election.h"

#include <deque>
#include <map>

namespace clustd::node {

/// Records how late heartbeats have arrived in the last seven days. The master records the delays
/// of heartbeat acknowledgements instead. The delay is derived from the interval between two
/// consecutive messages, so it includes stalls of the sender, the network and the receiver. This
/// class reads no clock; the caller supplies the time.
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

    /// Records the arrival of a heartbeat or of a heartbeat acknowledgement.
    /// @param pace the master's timing. An interval between two messages that exceeds
    /// `pace.promise` is not recorded, because it is an outage and not merely a delay.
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
