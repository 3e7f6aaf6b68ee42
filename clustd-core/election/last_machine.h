#pragma once

#include "election/election.h"

namespace clustd::election {

/// Whether this machine (@p self) is the only one left in the cluster. If so, no other machine can
/// become master, and `clustd leave` may keep the service running here. The answer comes from the
/// voter set, because the configuration file may omit machines that still vote (J1).
///
/// @param isListedAlone true if the configuration lists no other machine. Ignored in production.
/// Only the simulator reads it, to test a deliberately wrong variant that trusts the configuration.
[[nodiscard]] bool isLastMachineInCluster(const View &view, const NodeId &self, bool isListedAlone);

} // namespace clustd::election
