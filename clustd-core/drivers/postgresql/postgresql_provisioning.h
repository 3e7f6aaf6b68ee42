#pragma once

#include "drivers/contract/type_provisioning.h"

namespace clustd::drivers {

/// The hooks of `type: postgresql` for `init`, `join` and `leave`.
[[nodiscard]] const TypeProvisioning &postgresqlProvisioning();

} // namespace clustd::drivers
