#pragma once

#include "node/health/slow_links.h"
#include "node/state/peers.h"

#include <cstdint>
#include <vector>

namespace clustd::node {

/// Returns the links that this machine judges: its own, and those between two machines whose
/// release judges none. Thread: the cluster thread.
[[nodiscard]] std::vector<SlowLinks::Measurement> collectLinkMeasurements(
    const OwnMachine &self, const Peers &peers, const election::View &view);

/// Converts a time that a peer has reported, and bounds it so that arithmetic cannot overflow.
[[nodiscard]] Duration reportedRoundTrip(std::int64_t microseconds);

} // namespace clustd::node
