#pragma once

#include "drivers/contract/check_result.h"

#include <span>

// Rule R7: if every machine rejects a check in the same way, then the check is wrong, and neither a
// restart nor a failover can help.
namespace clustd::mastership {

/// @param successors the results of the machines that could take over
[[nodiscard]] bool shouldMasterTolerate(const drivers::CheckResult &own,
    std::span<const drivers::CheckResult> successors, bool runsEverywhere);

/// Only the master knows which machines are eligible, so a follower adopts its decision.
[[nodiscard]] bool shouldFollowerTolerate(
    const drivers::CheckResult &own, const drivers::CheckResult &master);

} // namespace clustd::mastership
