#pragma once

#include "util/instant.h"

#include <algorithm>

namespace clustd {

/// Returns how long before the end of the lease a service is killed if it has not been suspended by
/// then (G9). The margin is only a fraction of @p fence, because a suspendable service needs no
/// stop command: SIGKILL and the removal of its virtual IPs are enough.
/// @param fence the time allowed for fencing with stop commands (`timing.fence`)
[[nodiscard]] constexpr Duration killMargin(Duration fence)
{
    return std::min<Duration>(fence / 8, std::chrono::milliseconds(40));
}

} // namespace clustd
