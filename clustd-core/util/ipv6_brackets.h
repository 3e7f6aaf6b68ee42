#pragma once

#include <QString>

namespace clustd {

/// Adds the missing brackets around an IPv6 address in @p text: "ws://fd00::1:3001" becomes
/// "ws://[fd00::1]:3001". Returns an empty string if there is nothing to put in brackets.
/// A trailing number is read as the port if it has at least three digits or equals @p usualPort.
/// @param usualPort the port to add if @p text has none; 0 adds no port
[[nodiscard]] QString bracketed(const QString &text, int usualPort = 0);

} // namespace clustd
