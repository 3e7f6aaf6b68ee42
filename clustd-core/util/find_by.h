#pragma once

#include <algorithm>

namespace clustd {

/// Returns the first element of @p range whose @p member equals @p value, or nullptr.
template <typename Range, typename Member, typename Value>
[[nodiscard]] const auto *findBy(const Range &range, Member member, const Value &value)
{
    const auto found = std::ranges::find_if(
        range, [&](const auto &element) { return element.*member == value; });
    return found == std::ranges::end(range) ? nullptr : &*found;
}

} // namespace clustd
