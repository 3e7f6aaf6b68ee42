#include "election/status_pace.h"

#include <utility>

namespace clustd::election {

void StatusPace::recordTick(NodeStatus status, bool isMasterHeard)
{
    status.quiet.reset();
    m_calmTicks = isMasterHeard && status == m_lastStatus ? m_calmTicks + 1 : 0;
    m_lastStatus = std::move(status);
}

bool StatusPace::isQuiet() const
{
    return m_calmTicks >= 2 * kQuietTicks;
}

bool StatusPace::hasJustBecomeQuiet() const
{
    return m_calmTicks == 2 * kQuietTicks;
}

bool StatusPace::isStatusDue() const
{
    return !isQuiet() || m_calmTicks % kQuietTicks == 0;
}

} // namespace clustd::election
