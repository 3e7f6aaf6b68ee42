// G9: what the runner does when the election suspends or resumes the service. The runner outlives
// the daemon, so its steps run at the guard's level.

#include "election/mutation.h"
#include "sim/machine.h"
#include "sim/sim_cluster.h"

#include <utility>

namespace clustd::sim {

using namespace std::chrono_literals;

void Machine::reportSuspendable()
{
    if (!m_cluster.plan().isSuspendable)
        return;
    m_isSuspendable = m_service && m_isUp;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(drivers::SuspendableChanged{m_isSuspendable}); });
}

void Machine::suspendService(Term token)
{
    if (m_service != token || m_ordered == Ordered::Kill)
        return;
    m_ordered = Ordered::Suspend;
    if (m_isServiceFrozen)
        return saySuspended(token);
    // A process that cannot be killed in time cannot be frozen either.
    callGuard(fenceSpan(m_timing.fence / 16), [this, token] {
        if (m_service != token || m_ordered == Ordered::Run || m_ordered == Ordered::Kill
            || m_isServiceFrozen)
            return;
        if (!m_isUp) {
            callDaemon(0ns, [this] { tellPolicy(drivers::SuspensionFailed{"a driver is down"}); });
            return;
        }
        m_cluster.say(m_index, "the service is frozen");
        m_isServiceFrozen = true;
        m_cluster.judge().suspended(m_index);
        if (m_ordered == Ordered::Suspend)
            saySuspended(token);
    });
}

void Machine::saySuspended(Term token)
{
    tellGuard(guard::SuspendedSaid{token, localNow() + m_timing.suspension + m_timing.lease});
}

void Machine::resumeService(Term token)
{
    if (m_service != token || m_ordered != Ordered::Suspend)
        return;
    m_ordered = Ordered::Resume;
    if (election::mutated(election::Mutation::ThawWithoutGuard))
        return thawIfGuarded();
    ++m_plansUnconfirmed;
    tellGuard(guard::PlanGiven{token, m_deadline});
}

void Machine::thawIfGuarded()
{
    if (m_ordered != Ordered::Resume || m_plansUnconfirmed > 0
        || localNow() >= m_deadline - m_timing.fence)
        return;
    m_ordered = Ordered::Run;
    if (!std::exchange(m_isServiceFrozen, false))
        return;
    m_cluster.say(m_index, "the service is thawed");
    m_cluster.judge().resumed(m_index, m_cluster.now());
}

} // namespace clustd::sim
