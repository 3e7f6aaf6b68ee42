#include "mastership/rejected_check.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::mastership {

bool shouldMasterTolerate(const drivers::CheckResult &own,
    std::span<const drivers::CheckResult> successors, bool runsEverywhere)
{
    if (own.rejection == 0 || mutated(election::Mutation::RejectionNeverTolerated))
        return false;
    // A machine that is booting has no result yet, and must not cause a restart here.
    if (runsEverywhere && own.isTolerated)
        return std::ranges::none_of(successors, &drivers::CheckResult::isPassing);
    // As in R3, a pass voids the failures of earlier tenures.
    std::uint64_t passedIn = own.passedIn;
    for (const drivers::CheckResult &other : successors)
        passedIn = std::max(passedIn, other.passedIn);
    if (runsEverywhere || mutated(election::Mutation::OldRejectionsCount))
        passedIn = 0;
    return std::ranges::all_of(successors, [&](const drivers::CheckResult &other) {
        return other.rejection == own.rejection && other.rejectedIn >= passedIn;
    });
}

bool shouldFollowerTolerate(const drivers::CheckResult &own, const drivers::CheckResult &master)
{
    if (own.isTolerated)
        return !master.isPassing;
    return master.isTolerated && master.rejection == own.rejection;
}

} // namespace clustd::mastership
