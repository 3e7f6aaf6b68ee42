#pragma once

#include "drivers/contract/type_provisioning.h"

namespace clustd::drivers {

/// The hooks of `type: container` for `init`, `join` and `leave`.
[[nodiscard]] const TypeProvisioning &containerProvisioning();

} // namespace clustd::drivers
