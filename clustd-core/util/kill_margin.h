#pragma once

#include "util/instant.h"

#include <algorithm>

namespace clustd {

/// Returns how long before the lease expires a service is killed if an attempt to suspend it has
/// not succeeded (G9). The margin can be short because a suspendable service needs no stop command:
/// SIGKILL and the removal of its virtual IPs are enough.
/// @param fence the time reserved for ordinary fencing (`timing.fence`)
[[nodiscard]] constexpr Duration killMargin(Duration fence)
{
    return std::min<Duration>(fence / 8, std::chrono::milliseconds(40));
}

} // namespace clustd
