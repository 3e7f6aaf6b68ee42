#pragma once

#include <climits>
#include <cstddef>

/// A tag identifies the processes of a health check, so that no fence waits for one that hangs in
/// the kernel (G11).
///
/// The tag is the soft RLIMIT_RSS, which Linux does not enforce. Descendants inherit it, and
/// /proc/PID/stat shows it. Unlike the environment, it can be read while a process hangs in exec
/// or exit, and without a lock on the memory of that process.
namespace clustd::guard {

using CheckTag = unsigned long;

inline constexpr CheckTag kCheckTagCount = 0x1000000;
inline constexpr CheckTag kCheckTagMin = ULONG_MAX / 2 - 4 * kCheckTagCount;

/// @param hash tells one check from another
[[nodiscard]] constexpr CheckTag makeCheckTag(std::size_t hash)
{
    return kCheckTagMin + hash % kCheckTagCount;
}

[[nodiscard]] constexpr bool isCheckTag(unsigned long long limit)
{
    return limit >= kCheckTagMin && limit < kCheckTagMin + kCheckTagCount;
}

} // namespace clustd::guard
