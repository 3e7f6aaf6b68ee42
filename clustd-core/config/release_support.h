#pragma once

#include "config/config.h"
#include "control/control_api.h"
#include "util/result.h"

#include <vector>

namespace clustd::config {

/// Checks that the releases which @p machines last ran can read @p config. A daemon runs
/// only under a runner with the same protocol, so it answers for both. Errors: Refused.
[[nodiscard]] Result<void> checkReleasesSupport(
    const Config &config, const std::vector<control::NodeRow> &machines);

} // namespace clustd::config
