#pragma once

#include "config/config_loader.h"

#include <vector>

namespace clustd::config {

/// Lets the installed services validate their drivers' values. If one is rejected, the fault is
/// added to @p loaded, which then has no configuration. Thread: any that may wait for a program.
/// @param inUse drivers to skip, so that an existing fault blocks no unrelated change
void refuseRejectedValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &inUse = {});

/// Likewise refuses @p loaded if it would restart a service of @p running that cannot start again.
void refuseFailingRestarts(Loaded &loaded, const std::vector<drivers::DriverConfig> &running);

} // namespace clustd::config
