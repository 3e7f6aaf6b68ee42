#pragma once

#include "election/election.h"

namespace clustd::election {

/// Whether this machine (@p self) is the last one in the cluster, so that no other machine can
/// become master without it. If so, `clustd leave` may keep the service running here. The voter set
/// must confirm this; the configuration file alone is not enough (J1).
///
/// @param isListedAlone true if this machine's configuration lists no other machine
[[nodiscard]] bool isLastMachineInCluster(const View &view, const NodeId &self, bool isListedAlone);

} // namespace clustd::election
