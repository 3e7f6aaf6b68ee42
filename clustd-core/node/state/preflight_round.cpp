#include "node/state/preflight_round.h"

#include <utility>

namespace clustd::node {

PreflightRound::PreflightRound(
    const PersistentSettings &settings, mastership::Services &services, const Clock &clock)
    : m_settings(settings)
    , m_services(services)
    , m_clock(clock)
    , m_askedAt(clock.now())
    , m_wasInMaintenance(settings.isInMaintenance())
{
}

void PreflightRound::awaitFirstResults()
{
    ask(false);
}

bool PreflightRound::repeatAfterMaintenance()
{
    const bool isInMaintenance = m_settings.isInMaintenance();
    if (!std::exchange(m_wasInMaintenance, isInMaintenance) || isInMaintenance)
        return false;
    ask(true);
    return true;
}

void PreflightRound::handleReport(const drivers::PreflightFinished &report)
{
    if (m_askedAt == report.askedAt)
        m_askedAt.reset();
}

bool PreflightRound::isPending() const
{
    // A maintenance with a time limit ends before repeatAfterMaintenance() is next called.
    return !m_settings.isInMaintenance() && (m_wasInMaintenance || m_askedAt || m_arePortsPending);
}

void PreflightRound::ask(bool isRepeat)
{
    m_askedAt = m_clock.now();
    m_services.tell(drivers::AwaitPreflight{*m_askedAt, isRepeat});
}

} // namespace clustd::node
