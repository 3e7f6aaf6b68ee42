#pragma once

#include "control/control_api.h"
#include "election/election.h"

#include <deque>
#include <map>

namespace clustd::node {

/// How late heartbeats, or on the master their answers, have come in the last seven days. What
/// holds up sender, network or receiver all shows as a longer interval between two of them. Knows
/// no clock. Thread: any one.
class DelayRecord
{
public:
    struct Beat
    {
        Term term;
        std::uint64_t seq = 0;
        Instant at;
    };

    /// @param pace the master's. A silence longer than its promise is an outage with any value of
    /// `failover_within`, and no delay.
    void recordBeat(const NodeId &from, const Beat &beat, const election::Pace &pace);
    void recordWrite(Duration took) { m_lastWriteDuration = took; }

    /// @param rtt the longest of this machine's links
    [[nodiscard]] control::DelayRow row(Duration rtt) const;

private:
    /// A day of heartbeats.
    struct Day
    {
        Duration observedTime{};
        Duration worstDelay{};
    };

    std::map<NodeId, Beat> m_lastBeats;
    Instant m_countedUntil{};
    std::deque<Day> m_days; ///< The newest last
    Duration m_lastWriteDuration{};
};

} // namespace clustd::node
