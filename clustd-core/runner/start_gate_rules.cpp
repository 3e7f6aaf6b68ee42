#include "runner/start_gate_rules.h"

namespace clustd::runner {

PermitAction StartGateRules::step(GateEvent event)
{
    const bool hadTenure = m_tenure != Tenure::None;
    switch (event) {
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
        if (hadTenure)
            m_tenure = Tenure::Ending;
        break;
    case GateEvent::Stopped:
        m_tenure = Tenure::None;
        break;
    case GateEvent::TakeBack:
    case GateEvent::Refresh:
        break;
    }
    if (m_tenure == Tenure::Guarded)
        return PermitAction::Create;
    return hadTenure || event == GateEvent::TakeBack ? PermitAction::Delete
                                                     : PermitAction::DeleteUnlessManual;
}

} // namespace clustd::runner
