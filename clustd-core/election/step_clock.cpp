#include "election/step_clock.h"

#include <algorithm>

namespace clustd::election {

StepClock::StepClock(const Timing &timing, Instant start)
    : m_timing(timing)
    , m_startedAt(start)
    , m_now(start)
    , m_tickAt(start)
{
}

void StepClock::advanceTo(Instant time)
{
    m_now = std::max(m_now, time);
}

void StepClock::tickNoLaterThan(Instant time)
{
    m_tickAt = std::min(m_tickAt, time);
}

} // namespace clustd::election
