#pragma once

#include "config/instance.h"
#include "util/result.h"

namespace clustd::daemon {

/// G16: implements `clustd gate open`, and prints what the administrator must know.
/// Thread: main. Errors: Refused while clustd controls the service; Usage; System.
[[nodiscard]] Result<void> openGateByHand(const config::Instance &instance);

} // namespace clustd::daemon
