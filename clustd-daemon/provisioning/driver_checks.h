#pragma once

#include "config/config.h"
#include "drivers/contract/finding.h"

#include <QList>

/// Preflight checks of the drivers on this host. Thread: main; each blocks for a bounded time.
namespace clustd::provisioning {

using drivers::Finding;
using drivers::Health;

/// With what a program printed of it, for those who may read the configuration anyway.
[[nodiscard]] QString factOf(const Finding &finding);

/// What the type of each driver finds out about this machine. Empty on a witness, which runs no
/// driver.
[[nodiscard]] QList<Finding> examineDrivers(const config::Config &config);

/// Warns of each virtual IP on another interface than the one that carries the heartbeats.
[[nodiscard]] QList<Finding> examineHeartbeatInterface(const config::Config &config);

} // namespace clustd::provisioning
