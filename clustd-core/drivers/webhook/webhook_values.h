#pragma once

#include "drivers/contract/activation.h"
#include "drivers/contract/driver_config.h"
#include "drivers/contract/process_scope.h"
#include "drivers/network/placeholders.h"

namespace clustd::drivers {

/// The placeholders of a webhook, in the order in which people read of them.
[[nodiscard]] const QStringList &webhookPlaceholders();

/// The values of all but the secret. @param action "start", "stop", "check" or "fence"
[[nodiscard]] Placeholders webhookValues(const Activation &activation, const ProcessScope &scope,
    const DriverConfig &driver, const QString &action);

} // namespace clustd::drivers
