// G9: the part of ServiceControl that suspends and resumes the service. The guard's deadline is
// lifted only while the service is frozen, and is in force again before the service is thawed.

#include "runner/service_control.h"

namespace clustd::runner {

using drivers::Suspension;

void ServiceControl::suspend(Term token)
{
    if (m_token != token)
        return;
    // The lease ran out again before the service was thawed.
    if (m_suspended) {
        m_suspended->isResuming = false;
        m_suspended->deadline = m_clock.now() + m_config.timing.suspension + m_config.timing.lease;
        if (m_suspended->isFrozen)
            m_guard.saySuspended(token, m_suspended->deadline);
        return;
    }
    const auto control = std::make_shared<Suspension>();
    // The daemon ends the suspension first, and the guard only if the daemon does not.
    m_suspended = {control, m_clock.now() + m_config.timing.suspension + m_config.timing.lease};
    const auto reportFrozen = [this, control] {
        QMetaObject::invokeMethod(
            this,
            [this, control] {
                if (m_suspended && m_suspended->control == control)
                    onSuspended();
            },
            Qt::QueuedConnection);
    };
    QMetaObject::invokeMethod(
        m_chain,
        [this, control, token, reportFrozen, fenceTime = m_config.timing.fence] {
            m_chain->suspend(*control, token, fenceTime, reportFrozen);
        },
        Qt::QueuedConnection);
}

void ServiceControl::onSuspended()
{
    m_suspended->isFrozen = true;
    if (!m_suspended->isResuming && m_token)
        m_guard.saySuspended(*m_token, m_suspended->deadline);
}

void ServiceControl::resume(const election::ServiceCommand &command)
{
    if (!m_suspended || m_token != command.token)
        return;
    m_suspended->isResuming = true;
    m_plans.push_back(0);
    givePlan(command.token, m_plan);
}

/// The guard has confirmed every plan, so it has re-armed itself, the fencer and the watchdog.
void ServiceControl::thawIfGuarded()
{
    if (m_suspended && m_suspended->isResuming && m_plans.empty()
        && m_clock.now() < m_deadline - m_config.timing.fence)
        endSuspension(Suspension::End::Resume);
}

void ServiceControl::endSuspension(Suspension::End how)
{
    if (m_suspended)
        m_suspended->control->end(how);
    m_suspended.reset();
}

} // namespace clustd::runner
