#pragma once

#include "util/instant.h"

#include <QStringList>

namespace clustd::drivers {

/// Returns one line for nginx and one for HAProxy, with the settings that make these services close
/// their connections before the deadline of @p drain. It is pure.
[[nodiscard]] QStringList serviceSettingsFor(Duration drain);

} // namespace clustd::drivers
