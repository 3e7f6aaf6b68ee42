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
    struct Beat
    {
        Term term;
        std::uint64_t seq = 0;
        Instant at;
    };

    /// Records the arrival of a heartbeat or of a heartbeat acknowledgement.
    /// @param pace the master's timing. A gap between two messages is ignored if it exceeds
    /// `pace.promise`, the time for which followers promise not to vote for another machine. Such a
    /// gap is an outage with any value of `failover_within`.
    void recordBeat(const NodeId &from, const Beat &beat, const election::Pace &pace);
    void recordWrite(Duration took) { m_lastWriteDuration = took; }

    /// Returns the heartbeat delay statistics that the cluster status shows.
    /// @param rtt the longest round-trip time of this machine's links
    [[nodiscard]] control::DelayRow row(Duration rtt) const;

private:
    /// The statistics for 24 hours of observed heartbeats.
    struct Day
    {
        Duration observedTime{};
        Duration worstDelay{};
    };

    std::map<NodeId, Beat> m_lastBeats;
    Instant m_countedUntil{};
    std::deque<Day> m_days; ///< The newest day is last.
    Duration m_lastWriteDuration{};
};

} // namespace clustd::node
