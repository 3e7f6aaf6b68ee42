#pragma once

#include "config/config.h"
#include "yaml/section.h"

namespace clustd::config {

/// Warns if two machines would point a DNS name or a provider's address to the same `target`.
/// Clients then cannot follow a failover, unless that target is a virtual IP.
void warnOfSharedTargets(const yaml::Section &top, const Config &config, yaml::Reading &reading);

} // namespace clustd::config
