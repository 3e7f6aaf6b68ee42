// The part of ServiceControl that freezes and resumes the service (rule G9). The guard normally
// kills the service when the lease expires. It postpones that deadline only while the service is
// frozen, and enforces the lease again before the service is thawed.

#include "runner/service_control.h"

namespace clustd::runner {

using drivers::Suspension;

void ServiceControl::suspend(Term token)
{
    if (m_token != token)
        return;
    m_gate.step(GateEvent::Suspend);
    // If the service is still suspended, the master regained its lease but lost it again before the
    // service was thawed. Cancel the pending thaw and extend the suspension.
    if (m_suspended) {
        m_suspended->isResuming = false;
        m_suspended->deadline = m_clock.now() + m_config.timing.suspension + m_config.timing.lease;
        if (m_suspended->isFrozen)
            m_guard.saySuspended(token, m_suspended->deadline);
        return;
    }
    const auto control = std::make_shared<Suspension>();
    // Set the guard's deadline one lease duration after the end of `timing.suspension`. This margin
    // lets the daemon end the suspension first. The guard acts only if the daemon fails to.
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
        [this, control, token, reportFrozen, timing = m_config.timing] {
            m_chain->suspend(*control, token, timing, reportFrozen);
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

/// Thaws the service once the guard has confirmed all fence plans and enough of the lease is left.
/// The confirmation means that the guard, the fencer and any watchdog device enforce the lease
/// again.
void ServiceControl::thawIfGuarded()
{
    if (m_suspended && m_suspended->isResuming && m_plans.empty()
        && m_clock.now() < m_deadline - m_config.timing.fence)
        endSuspension(Suspension::End::Resume);
}

void ServiceControl::endSuspension(Suspension::End how)
{
    if (!m_suspended)
        return;
    m_gate.step(how == Suspension::End::Resume ? GateEvent::Resume : GateEvent::Stop);
    m_suspended->control->requestResumeOrKill(how);
    m_suspended.reset();
}

} // namespace clustd::runner
