// The plans that the runner gives: held, kept in their directory, dropped.

#include "guard/guard_log.h"
#include "guard/guard_loop.h"
#include "util/clock.h"

#include <string>

namespace clustd::guard {

void GuardLoop::planGiven(const PlanMessage &given)
{
    const bool wasActive = m_rules.isActive();
    const GuardAction action = m_rules.step(PlanGiven{given.token, given.deadline}, clusterNow());
    if (action != GuardAction::ConfirmPlan) {
        perform(action, "has not renewed the lease in time");
        m_child.say(PlanRefused{given.token, PlanRefusal::TooLate});
        return;
    }
    const PlanOwner owner{m_incarnation, given.token, m_child.pid(), m_child.startTicks(), m_mark};
    std::optional<PlanRefusal> refusal;
    if (!m_watchdog.open())
        refusal = PlanRefusal::NoWatchdog;
    else if (m_plans.isOpen() && !(keepDirectory() && m_plans.store(owner, m_received)))
        refusal = PlanRefusal::NotStored;
    if (refusal) {
        // Of a new activation nothing may start now, so there is nothing to watch; an old one goes
        // on with its old plan.
        if (!wasActive) {
            perform(m_rules.step(StoppedSaid{given.token}, clusterNow()), "");
            m_watchdog.release();
        }
        m_child.say(PlanRefused{given.token, *refusal});
        return;
    }
    m_plan = m_received;
    m_page->hold(owner, m_plan, m_rules.deadline());
    m_fencer->wake();
    m_watchdog.feed(m_rules.deadline(), clusterNow());
    m_child.say(PlanConfirmed{given.token});
}

void GuardLoop::allStopped(Term token, Instant now)
{
    perform(m_rules.step(StoppedSaid{token}, now), "has stopped the services too late");
    if (!m_rules.isActive()) {
        m_page->drop();
        m_plans.remove();
        m_watchdog.release();
    }
}

/// What was deleted or replaced while this process had it open would keep a plan that no later
/// start finds.
bool GuardLoop::keepDirectory()
{
    std::string fault;
    const PlanFile::Place place = m_plans.keepPlace(fault);
    if (place == PlanFile::Place::Lost) {
        ++m_directoryFaults;
        if ((m_directoryFaults & (m_directoryFaults - 1)) == 0) // Said ever more rarely
            logLine(LogLevel::Warning,
                "the fence plan directory was deleted or replaced, and cannot be reopened: %s; "
                "restore it, or restart clustd",
                fault.c_str());
        return false;
    }
    m_directoryFaults = 0;
    if (place == PlanFile::Place::Other) {
        logLine(LogLevel::Warning, "the fence plan directory was deleted or replaced -> reopened");
        m_isDirectoryPassed = false;
    }
    if (!m_isDirectoryPassed)
        m_isDirectoryPassed = m_fencer->passDirectory();
    return true;
}

} // namespace clustd::guard
