#pragma once

#include <string>
#include <string_view>

namespace clustd {

/// Returns @p text as one word of a POSIX shell. Text that needs no quotes is returned unchanged.
/// Code that may use Qt calls shellQuoted() instead.
[[nodiscard]] inline std::string toShellWord(std::string_view text)
{
    constexpr std::string_view kPlainCharacters
        = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_@%+=:,./-";
    if (!text.empty() && text.find_first_not_of(kPlainCharacters) == std::string_view::npos)
        return std::string(text);
    std::string word = "'";
    for (const char character : text) {
        if (character == '\'')
            word += "'\\''";
        else
            word += character;
    }
    return word + '\'';
}

} // namespace clustd
