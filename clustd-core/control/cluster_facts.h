#pragma once

#include "control/control_api.h"
#include "election/survival.h"

/// Translates a status into the input of election::survivalWithout(). Thread: any.
namespace clustd::control {

[[nodiscard]] election::MachineFacts factsOf(const NodeRow &node, const ClusterStatus &status);
[[nodiscard]] election::ClusterFacts factsOf(const ClusterStatus &status);

/// Returns whether the configured witnesses make each commit wait for every voter with data (D3),
/// although there are too many of those for the exception of D4.
[[nodiscard]] bool hasTooManyWitnesses(const ClusterStatus &status);

/// Returns whether @p node could become master and serve, if a majority voted for it.
[[nodiscard]] bool canTakeOver(
    const NodeRow &node, const ClusterStatus &status, const election::Assumptions &assumptions);

} // namespace clustd::control
