#include "drivers/exec/role_step.h"

#include <algorithm>

namespace clustd::drivers {

RoleStep nextStep(const RoleTransition &transition, const Levels &possible)
{
    const bool mayBePromoted = possible.most == Level::Promoted;
    if (transition.goal == RoleGoal::Promoted || transition.goal == RoleGoal::Started) {
        // If the service may already be running, ask for its state first. Starting it twice may do
        // harm.
        if (possible.least == Level::Stopped)
            return transition.canQueryLevel && possible.most != Level::Stopped
                ? RoleStep::QueryLevel
                : RoleStep::Start;
        if (transition.goal == RoleGoal::Promoted)
            return possible.least == Level::Promoted ? RoleStep::Done : RoleStep::Promote;
        if (!mayBePromoted)
            return RoleStep::Done;
        return transition.hasDemoteFailed ? RoleStep::GiveUp : RoleStep::Demote;
    }
    if (mayBePromoted && !transition.hasDemoteFailed) {
        const bool isSure = possible.least == Level::Promoted;
        return transition.canQueryLevel && !transition.isForced && !isSure ? RoleStep::QueryLevel
                                                                           : RoleStep::Demote;
    }
    if (transition.goal == RoleGoal::Demoted && !transition.hasStopped) {
        if (!mayBePromoted)
            return RoleStep::Done;
        if (!transition.isForced)
            return RoleStep::GiveUp;
    }
    // Run the `stop` command even if the service is known to be stopped. Only that command ensures
    // that no process is left.
    return transition.hasStopped ? RoleStep::Done : RoleStep::Stop;
}

Levels possibleLevelsDuringStep(RoleStep step, Levels before)
{
    switch (step) {
    case RoleStep::Start:
        return {before.least, std::max(before.most, Level::Started)};
    case RoleStep::Promote:
        return {before.least, Level::Promoted};
    case RoleStep::Demote:
    case RoleStep::Stop:
        return {Level::Stopped, before.most};
    case RoleStep::QueryLevel:
    case RoleStep::Done:
    case RoleStep::GiveUp:
        break;
    }
    return before;
}

Levels possibleLevelsAfterStep(RoleStep step, Levels before)
{
    switch (step) {
    case RoleStep::Start:
        return {Level::Started, std::max(before.most, Level::Started)};
    case RoleStep::Promote:
        return {Level::Promoted, Level::Promoted};
    case RoleStep::Demote:
        return {Level::Started, Level::Started};
    case RoleStep::Stop:
        return {Level::Stopped, Level::Stopped};
    case RoleStep::QueryLevel:
    case RoleStep::Done:
    case RoleStep::GiveUp:
        break;
    }
    return before;
}

} // namespace clustd::drivers
