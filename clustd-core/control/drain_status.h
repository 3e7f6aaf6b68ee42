#pragma once

#include "control/control_api.h"

#include <algorithm>

namespace clustd::control {

/// Whether @p node, a previous master, still serves connections.
[[nodiscard]] inline bool isDraining(const NodeRow &node)
{
    return node.isReachable() && std::ranges::any_of(node.drivers, [](const DriverRow &driver) {
        return driver.drainingConnections.has_value();
    });
}

} // namespace clustd::control
