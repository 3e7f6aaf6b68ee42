#include "node/status/report_schedule.h"

#include <algorithm>
#include <chrono>

namespace clustd::node {

using namespace std::chrono_literals;

Duration ReportSchedule::statusInterval() const
{
    return std::clamp<Duration>(m_peerCount * 20ms, 100ms, 500ms);
}

void ReportSchedule::noteStatusChange(Instant now)
{
    m_statusDueAt = std::min(m_statusDueAt, now + statusInterval());
    m_verdictDueAt = std::min(m_verdictDueAt, now + 2 * statusInterval());
}

void ReportSchedule::requestRefresh(Instant now)
{
    m_statusDueAt = std::min(m_statusDueAt, std::max(now, m_statusPublishedAt + statusInterval()));
    m_verdictDueAt = std::min(m_verdictDueAt, m_statusDueAt);
}

void ReportSchedule::noteObservation(Instant now, bool hasMaster)
{
    const Duration interval = std::min<Duration>(m_peerCount * 50ms, 2s);
    const Instant start = isLargeCluster() && !hasMaster ? now : m_observationsPublishedAt;
    m_observationsDueAt = std::min(m_observationsDueAt, std::max(now, start + interval));
}

ReportSchedule::Due ReportSchedule::takeDue(Instant now)
{
    const Due due{now >= m_statusDueAt, now >= m_verdictDueAt, now >= m_observationsDueAt};
    if (due.status) {
        m_statusDueAt = kNever;
        m_statusPublishedAt = now;
    }
    if (due.verdict)
        m_verdictDueAt = kNever;
    if (due.observations) {
        m_observationsDueAt = kNever;
        m_observationsPublishedAt = now;
    }
    return due;
}

Instant ReportSchedule::nextDueAt() const
{
    return std::min({m_statusDueAt, m_verdictDueAt, m_observationsDueAt});
}

} // namespace clustd::node
