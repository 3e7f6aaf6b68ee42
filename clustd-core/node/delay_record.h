#pragma once

#include "control/control_api.h"
#include "election/election.h"

#include <deque>
#include <map>

namespace clustd::node {

/// Records how late heartbeats have arrived in the last seven days. On the master, it records their
/// acknowledgements instead. A stall of the sender, the network or the receiver all appear as a
/// longer interval between two messages. The caller supplies the time.
///
/// Thread: any single thread.
class DelayRecord
{
public:
    struct HeartbeatArrival
    {
        Term term;
        std::uint64_t seq = 0;
        Instant at;
    };

    /// Records the arrival of a heartbeat or of a heartbeat acknowledgement.
    /// @param pace the master's timing. A gap between two messages is ignored if it exceeds
    /// `pace.promise`, the time for which followers promise not to vote for another machine. Such a
    /// gap is an outage with any value of `failover_within`.
    void recordHeartbeat(
        const NodeId &from, const HeartbeatArrival &beat, const election::Pace &pace);
    void recordWrite(Duration took) { m_lastWriteDuration = took; }

    /// Returns the heartbeat delay statistics that the cluster status shows.
    /// @param rtt the longest round-trip time of this machine's links
    [[nodiscard]] control::DelayRow row(Duration rtt) const;

private:
    /// The statistics for 24 hours of observed heartbeats.
    struct DailyStatistics
    {
        Duration observedTime{};
        Duration worstDelay{};
    };

    std::map<NodeId, HeartbeatArrival> m_lastHeartbeats;
    Instant m_observedTimeCountedUntil{};
    std::deque<DailyStatistics> m_days; ///< The newest day is last.
    Duration m_lastWriteDuration{};
};

} // namespace clustd::node
