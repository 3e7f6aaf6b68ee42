#pragma once

#include "drivers/contract/type_provisioning.h"

#include <QUrl>

namespace clustd::drivers {

/// The hooks of `type: systemd` for `init`, `join` and `leave`.
[[nodiscard]] const TypeProvisioning &systemdProvisioning();

/// Returns the entry of `drivers:` that `init --service` writes. An empty @p check is omitted.
[[nodiscard]] QString systemdDriverYaml(
    const QString &name, const QString &unit, const QUrl &check);

} // namespace clustd::drivers
