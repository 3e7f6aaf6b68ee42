#pragma once

#include "util/instant.h"

#include <chrono>

namespace clustd::drivers {

/// How often a driver that had started is restarted on the same machine before the service fails
/// over.
struct RestartLimit
{
    int count = 3;
    Duration within = std::chrono::seconds(60);

    friend bool operator==(const RestartLimit &, const RestartLimit &) = default;
};

} // namespace clustd::drivers
