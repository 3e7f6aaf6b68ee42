#pragma once

#include "util/instant.h"

#include <algorithm>

namespace clustd {

/// The time reserved at the end of a lease for killing a suspendable service that was not suspended
/// in time (G9). Such a service needs no stop command, so SIGKILL and the removal of its virtual
/// IPs are enough.
/// @param fence the time reserved for ordinary fencing (`timing.fence`)
[[nodiscard]] constexpr Duration killMargin(Duration fence)
{
    return std::min<Duration>(fence / 8, std::chrono::milliseconds(40));
}

} // namespace clustd
