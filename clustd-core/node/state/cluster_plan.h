#pragma once

#include "election/effects.h"
#include "mesh/mesh.h"
#include "node/state/own_machine.h"

/// Translates the configuration into the settings of the mesh and the election. Thread: any.
namespace clustd::node {

[[nodiscard]] mesh::MeshConfig meshConfig(const OwnMachine &self);
/// Returns the cluster members that the configuration lists, as an input event for the election.
/// @param roster the configured machines, with the ids that the mesh has learned so far
[[nodiscard]] election::WantedChanged wantedMachines(
    const OwnMachine &self, const mesh::Mesh::Roster &roster);

} // namespace clustd::node
