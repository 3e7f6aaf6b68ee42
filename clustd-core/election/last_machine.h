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

/// The same decision for a machine whose daemon does not run. The only voter is not the last
/// machine if it has elected a standby, which may still be master and may have newer data (J7).
[[nodiscard]] bool isLastMachineByStoredState(const DurableState &state, const NodeId &self);

/// Whether this machine (@p self) is out of the cluster, given that the machine @p rejecting has
/// just treated it as a non-member (S5). A master approves nothing for a non-member, so its
/// rejection is the only confirmation that such a machine can get (J7).
[[nodiscard]] bool isRemovalConfirmedBy(
    const NodeId &rejecting, const View &view, const NodeId &self);

} // namespace clustd::election
