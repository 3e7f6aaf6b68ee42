#pragma once

#include <cstdint>

namespace clustd::drivers {

/// Returns whether an HTTP status blames the request, and would do so again (RFC 9110, 15.5).
[[nodiscard]] constexpr bool isRejection(std::int64_t status)
{
    return status >= 400 && status < 500 && status != 408 && status != 429;
}

/// What one machine knows about the HTTP check of one driver, for rule R7.
struct CheckResult
{
    /// The status with which the service keeps rejecting the check, or 0. It outlasts a stop.
    std::int64_t rejection = 0;
    std::uint64_t rejectedIn = 0; ///< The fencing token of that run; 0 with `run_on: all`.
    std::uint64_t passedIn = 0; ///< The latest fencing token under which the check passed.
    bool isPassing = false;
    bool isTolerated = false; ///< The rejection counts as a pass.

    friend bool operator==(const CheckResult &, const CheckResult &) = default;
};

} // namespace clustd::drivers
