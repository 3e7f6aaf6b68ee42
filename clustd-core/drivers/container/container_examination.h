#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"

#include <QList>

namespace clustd::drivers {

/// Whether Docker answers, and whether it could start the containers of @p driver without fetching
/// anything. Waits for the answers: with Compose 1 a second.
[[nodiscard]] QList<Finding> examineContainers(const DriverConfig &driver);

} // namespace clustd::drivers
