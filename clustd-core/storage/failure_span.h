#pragma once

#include <algorithm>
#include <chrono>

namespace clustd::storage {

inline constexpr std::chrono::hours kLongestFailureSpan{24};
/// The number of failures at which failureSpan() reaches its maximum.
inline constexpr int kFailuresMost = 6;

/// How long a failback to a machine is delayed after the service has failed on that machine
/// @p count times (R6). The delay is 1 minute, 5 minutes, 25 minutes and so on, up to a day.
[[nodiscard]] constexpr std::chrono::seconds failureSpan(int count)
{
    std::chrono::seconds span{count > 0 ? 60 : 0};
    for (int i = 1; i < std::min(count, kFailuresMost); ++i)
        span *= 5;
    return std::min<std::chrono::seconds>(span, kLongestFailureSpan);
}

} // namespace clustd::storage
