#include "node/state/missed_apply.h"

#include <algorithm>

namespace clustd::node {

Revision Revision::withAgeIncreasedBy(Duration span) const
{
    // The upper limit for ageMs, so that adding `span` to it cannot overflow. ageMs may come from
    // another machine and can have any value.
    constexpr std::int64_t kAgeMaxMs = std::int64_t{1} << 50;
    return {configFingerprint,
        std::clamp<std::int64_t>(ageMs, 0, kAgeMaxMs) + span / std::chrono::milliseconds(1),
        isFromApplyCommand};
}

bool hasMissedApply(const Revision &local, const Revision &other)
{
    return other.isFromApplyCommand && other.configFingerprint != local.configFingerprint
        && other.ageMs < local.ageMs && other.ageMs >= kConfigDistributionTimeMax.count();
}

} // namespace clustd::node
