#pragma once

#include "provisioning/new_cluster.h"

/// Chooses the `preflight` commands that `clustd init` writes. Thread: main.
namespace clustd::provisioning {

/// Stores the known commands that pass on this machine in @p cluster. Returns a message for each.
[[nodiscard]] QStringList addPreflightCommands(NewCluster &cluster);

} // namespace clustd::provisioning
