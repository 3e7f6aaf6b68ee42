#pragma once

#include "election/effects.h"
#include "mesh/mesh.h"
#include "node/own_machine.h"

/// What the file means to mesh and election. Thread: any.
namespace clustd::node {

[[nodiscard]] mesh::MeshConfig meshConfig(const OwnMachine &self);
/// @param roster with the ids that were learnt
[[nodiscard]] election::WantedChanged wantedMachines(
    const OwnMachine &self, const mesh::Mesh::Roster &roster);

} // namespace clustd::node
