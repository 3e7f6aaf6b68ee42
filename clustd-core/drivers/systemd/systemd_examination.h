#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/exclusive_resource.h"
#include "drivers/contract/finding.h"

#include <QList>

#include <span>

namespace clustd::drivers {

/// Asks systemd for the facts that freezeObstacle() needs, and returns its result. The call blocks.
[[nodiscard]] QString inspectFreezeObstacle(
    const DriverConfig &driver, const QList<ExclusiveResource> &suspended);

/// Whether systemd can be asked, and whether the unit of @p driver is there, can start,
/// and starts by nobody but clustd. Waits for each answer, two seconds at most.
/// @param earlier the drivers that start before it
[[nodiscard]] QList<Finding> examineSystemd(
    std::span<const DriverConfig> earlier, const DriverConfig &driver);

} // namespace clustd::drivers
