#pragma once

#include "util/instant.h"

#include <chrono>

namespace clustd::drivers {

/// Until a process that got SIGKILL is given up as beyond reach.
inline constexpr Duration kKillWithin = std::chrono::seconds(5);

/// How long Qt's timers wait for @p duration: rounded up, within their range.
[[nodiscard]] std::chrono::milliseconds timerSpan(Duration duration);

} // namespace clustd::drivers
