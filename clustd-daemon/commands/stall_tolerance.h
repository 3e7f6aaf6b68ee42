#pragma once

#include "config/config.h"

#include <QString>

/// Computes how long a failover takes with a given configuration, and how long the master can stall
/// without causing one. `init`, `check` and `doctor` use these figures.
namespace clustd::daemon {

/// Returns the reason why this machine must kill the service when its lease expires. Returns an
/// empty string if the machine can suspend the service instead.
[[nodiscard]] QString whyNotSuspended(const config::Config &config);

[[nodiscard]] Duration toleratedStallOf(const config::Config &config);

/// Returns a text such as "fails over in about 1.1 s; tolerates a stall of 960 ms". The text is
/// empty with `election: naive`, in which two machines fail over without a majority.
[[nodiscard]] QString tradeOffOf(const config::Config &config);

/// Prints a note with the result of whyNotSuspended(), unless that is empty.
void printSuspensionObstacle(const QString &why);
/// Prints that note if the configuration allows a suspension that an installed service prevents.
void printObstacleOfServices(const config::Config &config);

} // namespace clustd::daemon
