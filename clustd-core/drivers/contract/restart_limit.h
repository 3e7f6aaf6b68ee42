#pragma once

#include "util/instant.h"

#include <chrono>

namespace clustd::drivers {

/// Limits the local restarts of a driver that fails after a successful start. After `count`
/// restarts in the period `within`, the service fails over to another machine.
struct RestartLimit
{
    int count = 3;
    Duration within = std::chrono::seconds(60);

    friend bool operator==(const RestartLimit &, const RestartLimit &) = default;
};

} // namespace clustd::drivers
