#pragma once

#include "control/control_api.h"

#include <algorithm>

namespace clustd::control {

/// Returns whether a follower's PostgreSQL server has failed and is not running. The machine votes
/// only if it knows a safe position (rule D15), so forecasts do not count on its vote.
[[nodiscard]] inline bool hasStoppedReplica(const NodeRow &node)
{
    return node.isReachable() && (node.state == u"follower" || node.state == u"maintenance")
        && std::ranges::any_of(node.drivers, [](const DriverRow &row) {
               return row.type == u"postgresql" && !row.isUp() && !row.healthy && !row.copy;
           });
}

} // namespace clustd::control
