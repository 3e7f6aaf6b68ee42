#pragma once

#include "util/instant.h"

#include <algorithm>

namespace clustd {

/// Returns how long before the end of the lease clustd gives up on suspending a service and kills
/// it instead (rule G9). The margin can be short, because no stop command has to run: clustd only
/// sends SIGKILL and removes the virtual IPs.
/// @param fence the time allowed for fencing with stop commands (`timing.fence`)
[[nodiscard]] constexpr Duration killMargin(Duration fence)
{
    return std::min<Duration>(fence / 8, std::chrono::milliseconds(40));
}

} // namespace clustd
