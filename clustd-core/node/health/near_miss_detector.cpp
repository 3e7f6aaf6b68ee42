#include "node/health/near_miss_detector.h"

#include "control/story.h"
#include "util/duration_text.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

void NearMissDetector::recordRenewal(Term token, Instant deadline, bool isSuspendable, Instant now)
{
    if (std::exchange(m_fencingToken, token) != token) {
        // Heartbeats begin only now, and the first answer takes as long as the votes did.
        m_renewalDueAt = now + std::max(m_timing.heartbeat, now - (deadline - m_timing.lease));
        return;
    }
    // The tolerated stall also counts from H, even while heartbeats are more frequent (M9).
    const Duration stall
        = now - std::exchange(m_renewalDueAt, deadline - m_timing.lease + m_timing.heartbeat);
    // Ignore short stalls, which are harmless. Also ignore stalls that outlast the followers'
    // promise not to elect another master. Those are outages, not near misses.
    if (stall <= m_timing.toleratedStall(isSuspendable) / 2 || stall > m_timing.promise)
        return;
    m_worstStall = now < m_alarmExpiresAt ? std::max(m_worstStall, stall) : stall;
    m_isServiceSuspendable = isSuspendable;
    m_alarmExpiresAt = now + kAlarmHoldTime;
}

QString NearMissDetector::alarmText(Instant now) const
{
    if (now >= m_alarmExpiresAt)
        return {};
    return u"within the last hour, the master's lease was renewed %1 late. A stall of more than %2 "
           u"can cause a failover. If such stalls are normal here, set 'failover_within: %3' on "
           u"all "
           u"machines"_s.arg(readableDuration(m_worstStall),
               readableDuration(m_timing.toleratedStall(m_isServiceSuspendable)),
               durationText(
                   election::comfortableFailoverWithin(m_worstStall, m_isServiceSuspendable)));
}

} // namespace clustd::node
