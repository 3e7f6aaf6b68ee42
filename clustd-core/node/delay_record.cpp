#include "node/delay_record.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

void DelayRecord::note(const NodeId &from, const Beat &beat, const election::Pace &pace)
{
    constexpr std::size_t kDaysKept = 7;
    const Beat before = std::exchange(m_last[from], beat);
    const Duration interval = beat.at - before.at;
    if (before.term != beat.term || beat.seq != before.seq + 1 || interval > pace.promise)
        return;
    if (m_days.empty() || m_days.back().observed >= 24h)
        m_days.emplace_back();
    if (m_days.size() > kDaysKept)
        m_days.pop_front();
    Day &today = m_days.back();
    today.worst = std::max(today.worst, interval - pace.heartbeat);
    // The answers of several machines cover the same time.
    today.observed += beat.at - std::max(before.at, std::exchange(m_countedUntil, beat.at));
}

control::DelayRow DelayRecord::row(Duration rtt) const
{
    Day all;
    for (const Day &day : m_days) {
        all.observed += day.observed;
        all.worst = std::max(all.worst, day.worst);
    }
    return {(all.worst + rtt) / 1us, m_write / 1us, all.observed / 1s};
}

} // namespace clustd::node
