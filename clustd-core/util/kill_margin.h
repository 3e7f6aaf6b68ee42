#pragma once

#include "util/instant.h"

#include <algorithm>

namespace clustd {

/// Returns the time reserved at the end of the lease for killing a service that could not be
/// suspended in time (G9). The margin can be short because a suspendable service needs no stop
/// command: SIGKILL and the removal of its virtual IPs are enough.
/// @param fence the time reserved for ordinary fencing (`timing.fence`)
[[nodiscard]] constexpr Duration killMargin(Duration fence)
{
    return std::min<Duration>(fence / 8, std::chrono::milliseconds(40));
}

} // namespace clustd
