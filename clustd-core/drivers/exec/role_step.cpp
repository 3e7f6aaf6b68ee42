#include "drivers/exec/role_step.h"

#include <algorithm>

namespace clustd::drivers {

RoleStep nextRoleStep(const RoleTransition &transition, const PossibleServiceStates &possible)
{
    const bool mayBePromoted = possible.highest == PromotionState::Promoted;
    if (transition.goal == PromotionGoal::Promoted || transition.goal == PromotionGoal::Started) {
        // Start the service unless it is known to be running. If its state is uncertain, query the
        // state first where possible, because starting a running service could do harm.
        if (possible.lowest == PromotionState::Stopped)
            return transition.canQueryState && possible.highest != PromotionState::Stopped
                ? RoleStep::QueryServiceState
                : RoleStep::Start;
        if (transition.goal == PromotionGoal::Promoted)
            return possible.lowest == PromotionState::Promoted ? RoleStep::Done : RoleStep::Promote;
        if (!mayBePromoted)
            return RoleStep::Done;
        return transition.hasDemoteFailed ? RoleStep::GiveUp : RoleStep::Demote;
    }
    if (mayBePromoted && !transition.hasDemoteFailed) {
        const bool isSure = possible.lowest == PromotionState::Promoted;
        return transition.canQueryState && !transition.isPartOfFencing && !isSure
            ? RoleStep::QueryServiceState
            : RoleStep::Demote;
    }
    if (transition.goal == PromotionGoal::Demoted && !transition.hasStopSucceeded) {
        if (!mayBePromoted)
            return RoleStep::Done;
        if (!transition.isPartOfFencing)
            return RoleStep::GiveUp;
    }
    // Finish only after the `stop` command has succeeded. A service that merely appears to be
    // stopped can still have leftover processes.
    return transition.hasStopSucceeded ? RoleStep::Done : RoleStep::Stop;
}

PossibleServiceStates possibleStatesDuringStep(RoleStep step, PossibleServiceStates before)
{
    switch (step) {
    case RoleStep::Start:
        return {before.lowest, std::max(before.highest, PromotionState::Started)};
    case RoleStep::Promote:
        return {before.lowest, PromotionState::Promoted};
    case RoleStep::Demote:
    case RoleStep::Stop:
        return {PromotionState::Stopped, before.highest};
    case RoleStep::QueryServiceState:
    case RoleStep::Done:
    case RoleStep::GiveUp:
        break;
    }
    return before;
}

PossibleServiceStates possibleStatesAfterStep(RoleStep step, PossibleServiceStates before)
{
    switch (step) {
    case RoleStep::Start:
        return {PromotionState::Started, std::max(before.highest, PromotionState::Started)};
    case RoleStep::Promote:
        return {PromotionState::Promoted, PromotionState::Promoted};
    case RoleStep::Demote:
        return {PromotionState::Started, PromotionState::Started};
    case RoleStep::Stop:
        return {PromotionState::Stopped, PromotionState::Stopped};
    case RoleStep::QueryServiceState:
    case RoleStep::Done:
    case RoleStep::GiveUp:
        break;
    }
    return before;
}

} // namespace clustd::drivers
