#pragma once

#include <span>

namespace clustd {

/// Whether a terminal or a log viewer obeys @p letter (a code point) instead of showing it: control
/// characters (C0, DEL, C1: U+009B begins a command as ESC [ does), formatting ones, among them
/// those that turn the direction of writing (Unicode UAX #9, "Trojan Source"), and separators of
/// lines.
[[nodiscard]] bool isObeyed(char32_t letter);

/// Puts '?' in place of each byte of such letters, and of bytes that are no UTF-8. Allocates
/// nothing: for the guard's log; others use util/escaped_text.h.
void blotOut(std::span<char> utf8);

} // namespace clustd
