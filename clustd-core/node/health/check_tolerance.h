#pragma once

#include "mastership/election_loop.h"
#include "mastership/services.h"
#include "node/state/own_machine.h"
#include "node/state/peers.h"

namespace clustd::node {

/// Applies rule R7 to the check results of this machine and its peers, and tells the drivers of
/// each change. Call it about once a second. Thread: the cluster thread.
void updateCheckTolerance(const OwnMachine &self, const Peers &peers,
    const mastership::ElectionLoop &election, mastership::Services &services);

} // namespace clustd::node
