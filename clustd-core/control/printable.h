#pragma once

#include <QString>

namespace clustd::control {

/// Other people's words in a column or a cell, see dotted() in util/escaped_text.h. Names and
/// reasons were chosen by somebody else. Thread: any.
[[nodiscard]] QString printable(const QString &text);

} // namespace clustd::control
