#pragma once

#include "mastership/services.h"
#include "node/state/peers.h"

namespace clustd::node {

/// R16: releases each driver that is held back here and that another machine has started, because
/// the service may now depend on it. Thread: the cluster thread.
void releaseDriversStartedElsewhere(const Peers &peers, mastership::Services &services);

} // namespace clustd::node
