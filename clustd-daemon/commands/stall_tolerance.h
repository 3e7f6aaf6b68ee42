#pragma once

#include "config/config.h"

#include <QString>

/// Computes the failover time and the tolerated stall of a configuration, for `init`, `check` and
/// `doctor`.
namespace clustd::daemon {

/// Why this machine would kill the service when its lease runs out; empty if it would suspend it.
[[nodiscard]] QString whyNotSuspended(const config::Config &config);

[[nodiscard]] Duration toleratedStallOf(const config::Config &config);

/// Returns a text such as "fails over in about 1.1 s; tolerates a stall of 960 ms". It is empty for
/// the naive election.
[[nodiscard]] QString tradeOffOf(const config::Config &config);

} // namespace clustd::daemon
