#pragma once

#include "config/config_loader.h"

#include <vector>

namespace clustd::config {

/// Refuses @p loaded if it exceeds a limit that causes only a warning in a file that is in use. The
/// fault is added to @p loaded, which then has no configuration.
void refuseExceededLimits(Loaded &loaded);

/// Does the same, and lets the installed services validate their drivers' values.
/// Thread: any that may wait for a program.
/// @param inUse drivers to skip, so that an existing fault blocks no unrelated change
void refuseRejectedValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &inUse = {});

/// Likewise refuses @p loaded if it would restart a service of @p running that cannot start again.
void refuseFailingRestarts(Loaded &loaded, const std::vector<drivers::DriverConfig> &running);

} // namespace clustd::config
