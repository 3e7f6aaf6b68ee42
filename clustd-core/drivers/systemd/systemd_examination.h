#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"

#include <QList>

namespace clustd::drivers {

/// Whether systemd can be asked, and whether the unit of @p driver is there, can start,
/// and starts by nobody but clustd. Waits for the answers, two seconds at most.
[[nodiscard]] QList<Finding> examineSystemd(const DriverConfig &driver);

} // namespace clustd::drivers
