#pragma once

#include "util/result.h"

namespace clustd {

/// Calls the steps in order as long as all before them have succeeded. Returns the first error, or
/// the result of the last step. std::expected::and_then() does not accept functions that return
/// Result.
template <typename Step, typename... Rest>
[[nodiscard]] auto andThen(const Result<void> &first, Step step, Rest... rest)
{
    decltype(step()) next = first ? step() : fail(first.error());
    if constexpr (sizeof...(rest) == 0)
        return next;
    else
        return andThen(next, rest...);
}

} // namespace clustd
