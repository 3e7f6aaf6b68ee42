#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/exclusive_resource.h"
#include "drivers/contract/finding.h"

#include <QList>

namespace clustd::drivers {

/// Asks systemd for the facts that freezeObstacle() needs, and returns its result. The call blocks.
[[nodiscard]] QString inspectFreezeObstacle(
    const DriverConfig &driver, const QList<ExclusiveResource> &suspended);

/// Whether systemd can be asked, and whether the unit of @p driver is there, can start,
/// and starts by nobody but clustd. Waits for the answers, two seconds at most.
[[nodiscard]] QList<Finding> examineSystemd(const DriverConfig &driver);

} // namespace clustd::drivers
