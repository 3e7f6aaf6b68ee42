#pragma once

#include <QString>

namespace clustd {

/// @p text as it is meant where it has an IPv6 address without the brackets that tell it from a
/// port: "ws://fd00::1:3001" means "ws://[fd00::1]:3001". Empty: it has none.
/// @param usualPort is added where there is no port; 0: none is
[[nodiscard]] QString bracketed(const QString &text, int usualPort = 0);

} // namespace clustd
