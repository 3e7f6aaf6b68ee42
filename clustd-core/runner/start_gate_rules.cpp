#include "runner/start_gate_rules.h"

namespace clustd::runner {

void StartGateRules::step(GateEvent event)
{
    switch (event) {
    case GateEvent::CleanedUp:
        m_isCleanedUp = true;
        break;
    case GateEvent::PlanHeld:
        m_tenure = Tenure::Guarded;
        break;
    case GateEvent::Suspend:
        if (m_tenure == Tenure::Guarded)
            m_tenure = Tenure::Suspended;
        break;
    case GateEvent::Resume:
        if (m_tenure == Tenure::Suspended)
            m_tenure = Tenure::Guarded;
        break;
    case GateEvent::Stop:
    case GateEvent::Fence:
        // The stop of a suspended service is a fence too.
        if (m_pause == Pause::On && (event == GateEvent::Fence || m_tenure == Tenure::Suspended))
            m_pause = Pause::Void;
        if (m_tenure != Tenure::None)
            m_tenure = Tenure::Ending;
        break;
    case GateEvent::Stopped:
        m_tenure = Tenure::None;
        break;
    case GateEvent::Paused:
        if (m_pause == Pause::Off)
            m_pause = Pause::On;
        break;
    case GateEvent::NotPaused:
        m_pause = Pause::Off;
        break;
    case GateEvent::Exiting:
        m_isExiting = true;
        break;
    }
}

bool StartGateRules::isOpen() const
{
    if (m_tenure != Tenure::None)
        return m_tenure == Tenure::Guarded;
    return m_pause == Pause::On && m_isCleanedUp && !m_isExiting;
}

bool opensAfterEnd(const UnitEnd &end)
{
    // There is no job after `clustd stop`, so Restart= applies.
    const bool staysStopped = end.job.empty()
        ? end.restart != "always" && end.restart != "on-success"
        : end.job == "stop";
    return end.hasExitedCleanly && staysStopped && !end.isSystemGoingDown && !end.hasActiveTrigger;
}

} // namespace clustd::runner
