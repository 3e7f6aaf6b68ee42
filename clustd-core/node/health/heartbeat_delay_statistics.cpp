#include "node/health/heartbeat_delay_statistics.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

void HeartbeatDelayStatistics::recordHeartbeat(
    const NodeId &from, const HeartbeatArrival &beat, const election::Pace &pace)
{
    constexpr std::size_t kDaysKept = 7;
    const HeartbeatArrival before = std::exchange(m_lastHeartbeats[from], beat);
    const Duration interval = beat.arrivedAt - before.arrivedAt;
    if (before.term != beat.term || beat.sequenceNumber != before.sequenceNumber + 1
        || interval > pace.promise)
        return;
    if (m_dailyStatistics.empty() || m_dailyStatistics.back().observationDuration >= 24h)
        m_dailyStatistics.emplace_back();
    if (m_dailyStatistics.size() > kDaysKept)
        m_dailyStatistics.pop_front();
    DailyStatistics &today = m_dailyStatistics.back();
    today.worstDelay = std::max(today.worstDelay, interval - pace.heartbeat);
    // Add the time since this peer's previous heartbeat to the observation time. The master hears
    // from several peers during the same period, so skip the part that was already added for
    // another peer.
    today.observationDuration += beat.arrivedAt
        - std::max(before.arrivedAt, std::exchange(m_observedTimeCountedUntil, beat.arrivedAt));
}

control::DelayRow HeartbeatDelayStatistics::toStatusRow(Duration rtt) const
{
    DailyStatistics all;
    for (const DailyStatistics &day : m_dailyStatistics) {
        all.observationDuration += day.observationDuration;
        all.worstDelay = std::max(all.worstDelay, day.worstDelay);
    }
    return {
        (all.worstDelay + rtt) / 1us, m_lastDiskWriteDuration / 1us, all.observationDuration / 1s};
}

} // namespace clustd::node
