#pragma once

#include "drivers/contract/type_provisioning.h"

namespace clustd::drivers {

/// The hooks of `type: vip` for `init`, `join` and `leave`.
[[nodiscard]] const TypeProvisioning &vipProvisioning();

/// Returns the entry of `drivers:` that `init --vip` writes.
/// @param isOnlyAddress true if the virtual IP is already on the interface, as its only address
[[nodiscard]] QString vipDriverYaml(
    const QString &name, const InterfaceAddress &vip, bool isOnlyAddress);

} // namespace clustd::drivers
