#pragma once

#include "config/config.h"

#include <QString>

/// Computes the failover time and the tolerated stall of a configuration, for `init`, `check` and
/// `doctor`.
namespace clustd::daemon {

/// Returns the reason why this machine must kill the service when its lease expires. Returns an
/// empty string if the machine can suspend the service instead.
[[nodiscard]] QString whyNotSuspended(const config::Config &config);

[[nodiscard]] Duration toleratedStallOf(const config::Config &config);

/// Returns a text such as "fails over in about 1.1 s; tolerates a stall of 960 ms". It is empty for
/// the naive election.
[[nodiscard]] QString tradeOffOf(const config::Config &config);

} // namespace clustd::daemon
