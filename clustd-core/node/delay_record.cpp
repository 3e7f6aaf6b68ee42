#include "node/delay_record.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

void DelayRecord::recordHeartbeat(
    const NodeId &from, const HeartbeatArrival &beat, const election::Pace &pace)
{
    constexpr std::size_t kDaysKept = 7;
    const HeartbeatArrival before = std::exchange(m_lastHeartbeats[from], beat);
    const Duration interval = beat.at - before.at;
    if (before.term != beat.term || beat.seq != before.seq + 1 || interval > pace.promise)
        return;
    if (m_days.empty() || m_days.back().observedTime >= 24h)
        m_days.emplace_back();
    if (m_days.size() > kDaysKept)
        m_days.pop_front();
    DailyStatistics &today = m_days.back();
    today.worstDelay = std::max(today.worstDelay, interval - pace.heartbeat);
    // Acknowledgements from several peers cover the same period, which must be counted only once.
    today.observedTime
        += beat.at - std::max(before.at, std::exchange(m_observedTimeCountedUntil, beat.at));
}

control::DelayRow DelayRecord::row(Duration rtt) const
{
    DailyStatistics all;
    for (const DailyStatistics &day : m_days) {
        all.observedTime += day.observedTime;
        all.worstDelay = std::max(all.worstDelay, day.worstDelay);
    }
    return {(all.worstDelay + rtt) / 1us, m_lastWriteDuration / 1us, all.observedTime / 1s};
}

} // namespace clustd::node
