#include "election/move_losses.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

LossVerdict judgeLosses(const MoveCircumstances &move, const LossFindings &findings)
{
    const bool isGuarded = isPlanned(move.reason) && isVoluntary(move.reason)
        ? !mutated(Mutation::MoveDespiteLoss)
        : mutated(Mutation::LossDelaysFailover);
    // A failed database cannot be asked, and the next failover loses the same. During a pause there
    // is no failover, and somebody may have stopped the database cleanly.
    const bool isExempt
        = move.hasDatabaseFailed && !move.isPaused && move.reason != HandOverReason::Failback;
    if (!isGuarded || isExempt)
        return {};

    LossVerdict verdict;
    const auto judge = [&](bool LossKinds::*kind, const std::optional<LossFindings::Names> &names) {
        if (move.accepted.*kind)
            return;
        verdict.unchecked.*kind = !names && !mutated(Mutation::UncheckedLossPasses);
        verdict.lost.*kind = names && !names->empty();
    };
    std::optional<LossFindings::Names> missing = findings.failoverSlots;
    if (missing)
        std::erase_if(*missing, [&move](const std::string &slot) {
            return std::ranges::count(move.successorSlots, slot) > 0;
        });
    judge(&LossKinds::unloggedData, findings.unloggedData);
    judge(&LossKinds::logicalSlots, findings.logicalSlots);
    judge(&LossKinds::failoverSlots, missing);
    if (verdict.lost.failoverSlots)
        verdict.missingSlots = missing.value_or(LossFindings::Names());
    return verdict;
}

} // namespace clustd::election
