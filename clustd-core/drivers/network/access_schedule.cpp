#include "drivers/network/access_schedule.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

namespace {

/// An API counts as down after this many failures in a row.
constexpr int kUnavailableCountMin = 3;
constexpr int kUnavailableRetryDivisor = 10;

} // namespace

Duration AccessSchedule::intervalFor(Duration masterInterval, int machineCount)
{
    return masterInterval * std::max(machineCount - 1, 2) * 3 / 4;
}

bool AccessSchedule::isDue(const QByteArray &secretVersion, Instant now) const
{
    return now >= m_dueAt || secretVersion != m_secretVersion;
}

void AccessSchedule::record(
    const AccessResult &result, const QByteArray &secretVersion, Duration interval, Instant now)
{
    using Kind = AccessResult::Kind;
    if (std::exchange(m_secretVersion, secretVersion) != secretVersion
        || result.kind == Kind::Granted)
        m_refusalBackOff = {};
    m_unavailableCount = result.kind == Kind::Unavailable ? m_unavailableCount + 1 : 0;
    if (result.kind == Kind::Unavailable && m_unavailableCount < kUnavailableCountMin) {
        m_dueAt = now + interval / kUnavailableRetryDivisor;
        return;
    }
    m_hasResult = true;
    m_fault = {result.why, result.remedy};
    m_dueAt = now + interval;
    if (result.kind == Kind::Refused) {
        m_refusalBackOff
            = std::clamp<Duration>(2 * m_refusalBackOff, kRefusalBackOffMin, kRefusalBackOffMax);
        m_dueAt = std::max(m_dueAt, now + m_refusalBackOff);
    }
}

} // namespace clustd::drivers
