#pragma once

#include "util/instant.h"

#include <algorithm>

namespace clustd {

/// G9: the last part of a lease, which is kept for killing a service that could have been suspended
/// and was not. Such a service needs no stop command, so SIGKILL and the removal of its virtual IPs
/// are enough.
/// @param fence D of the timing
[[nodiscard]] constexpr Duration killMargin(Duration fence)
{
    return std::min<Duration>(fence / 8, std::chrono::milliseconds(40));
}

} // namespace clustd
