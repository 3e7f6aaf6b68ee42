#pragma once

#include <QString>

namespace clustd {

/// Returns @p text with /usr/share/doc/clustd replaced by the manual's directory in the prefix of
/// the running program, such as /usr/local. If that prefix has no manual, the text is unchanged.
[[nodiscard]] QString withManualPath(QString text);

} // namespace clustd
