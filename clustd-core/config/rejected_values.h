#pragma once

#include "config/config_loader.h"

#include <vector>

namespace clustd::config {

/// Lets the installed services validate their drivers' values. If one is rejected, the fault is
/// added to @p loaded, which then has no configuration. Thread: any that may wait for a program.
/// @param inUse drivers to skip, so that an existing fault blocks no unrelated change
void refuseRejectedValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &inUse = {});

} // namespace clustd::config
