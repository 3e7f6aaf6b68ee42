#include "node/health/probe_schedule.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

namespace {

/// The interval between probes just after a change of master. It determines the resolution of the
/// measured downtime.
constexpr Duration kProbeFastInterval = 20ms;
constexpr Duration kFastProbingDuration = 2s;
constexpr Duration kProbeRetryInterval = 500ms;
constexpr Duration kProbeRoundInterval = 5s;
constexpr int kProbeRetriesMax = 6;

} // namespace

void ProbeSchedule::setAddressCount(std::size_t count)
{
    m_addressCount = std::max<std::size_t>(1, count);
    m_currentAddressIndex = 0;
    m_unansweredRetryCount = 0;
}

bool ProbeSchedule::updateActiveMasterTerm(std::uint64_t term, Instant now)
{
    if (term == m_activeMasterTerm)
        return false;
    // Start to measure downtime when the active master's term ends. If a measurement from an
    // earlier change of master is still running, continue it instead.
    if (std::exchange(m_activeMasterTerm, term) != 0 && !m_lastAnswerAt) {
        m_lastAnswerAt = now;
        m_longestObservedAnswerGap = {};
    }
    m_termChangedAt = now;
    m_currentAddressIndex = 0;
    m_unansweredRetryCount = 0;
    return true;
}

void ProbeSchedule::abortDowntimeMeasurement()
{
    m_lastAnswerAt.reset();
    m_unansweredRetryCount = 0;
}

bool ProbeSchedule::hasMasterJustChanged(Instant now) const
{
    return now - m_termChangedAt < kFastProbingDuration;
}

Duration ProbeSchedule::recordAttemptAndGetDelay(Instant now)
{
    if (hasMasterJustChanged(now))
        return kProbeFastInterval;
    if (m_unansweredRetryCount == 0)
        m_unansweredRetriesSince = now;
    m_unansweredRetryCount = std::min(m_unansweredRetryCount + 1, kProbeRetriesMax + 1);
    return kProbeRetryInterval;
}

Duration ProbeSchedule::recordAnswerAndGetDelay(Instant now)
{
    m_unansweredRetryCount = 0;
    if (m_lastAnswerAt)
        m_longestObservedAnswerGap
            = std::max(m_longestObservedAnswerGap, now - *std::exchange(m_lastAnswerAt, now));
    // While no master is active, keep measuring the downtime even though a probe was answered. The
    // answer came from the old master, which still has the virtual IP, or from the new master,
    // which is still starting.
    if (m_activeMasterTerm == 0)
        return hasMasterJustChanged(now) ? kProbeFastInterval : kProbeRetryInterval;
    if (m_lastAnswerAt)
        m_lastMeasuredDowntime = {m_activeMasterTerm, m_longestObservedAnswerGap / 1ms};
    else if (m_lastMeasuredDowntime.term != m_activeMasterTerm)
        m_lastMeasuredDowntime = {m_activeMasterTerm, std::nullopt};
    m_lastAnswerAt.reset();
    m_currentAddressIndex = (m_currentAddressIndex + 1) % m_addressCount;
    return m_currentAddressIndex == 0 ? kProbeRoundInterval : kProbeFastInterval;
}

std::optional<Instant> ProbeSchedule::unansweredSince() const
{
    return m_activeMasterTerm != 0 && m_unansweredRetryCount > kProbeRetriesMax
        ? std::optional(m_unansweredRetriesSince)
        : std::nullopt;
}

} // namespace clustd::node
