#pragma once

#include "election/election.h"

namespace clustd::election {

/// J1: whether no other machine can become master without @p self, so that `clustd leave` may keep
/// the service running there. The voter set decides that, and never the configuration.
///
/// @param isListedAlone the configuration of @p self names no other machine
[[nodiscard]] bool isLastMachine(const View &view, const NodeId &self, bool isListedAlone);

} // namespace clustd::election
