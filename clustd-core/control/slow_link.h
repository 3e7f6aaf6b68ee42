#pragma once

#include "util/instant.h"

#include <QString>

namespace clustd::control {

/// Returns the smallest round `failover_within` at which a master is elected and holds its lease
/// over @p roundTrip, with a margin of 10 %, or else the largest value that is allowed.
[[nodiscard]] Duration failoverWithinFor(Duration roundTrip);

/// Returns the remedy for a link whose @p roundTrip exceeds election::Timing::roundTripMax():
/// "set 'failover_within: 5s' on every machine, and restart ...".
[[nodiscard]] QString slowLinkAdvice(Duration roundTrip);

} // namespace clustd::control
