#pragma once

#include "drivers/contract/type_provisioning.h"

namespace clustd::drivers {

/// Returns the PostgreSQL-specific steps of `clustd init`, `clustd join` and `clustd leave`.
[[nodiscard]] const TypeProvisioning &postgresqlProvisioning();

} // namespace clustd::drivers
