#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"

#include <QList>

namespace clustd::drivers {

class UnitState;

/// U1: why @p unit must not be frozen; empty if it may.
[[nodiscard]] QString freezeObstacle(const UnitState &unit);

/// Whether systemd can be asked, and whether the unit of @p driver is there, can start,
/// and starts by nobody but clustd. Waits for the answers, two seconds at most.
[[nodiscard]] QList<Finding> examineSystemd(const DriverConfig &driver);

} // namespace clustd::drivers
