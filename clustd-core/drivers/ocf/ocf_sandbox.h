#pragma once

#include "drivers/contract/type_provisioning.h"

/// Resource agents do not work in the sandbox of clustd's unit. Thread: any.
namespace clustd::drivers {

/// Makes `init` and `join` install the drop-in that lifts the sandbox.
[[nodiscard]] const TypeProvisioning &ocfProvisioning();

/// Returns true if this process belongs to a systemd service that has its own mount namespace. Any
/// restriction of the file system creates one.
[[nodiscard]] bool isInUnitSandbox();

} // namespace clustd::drivers
