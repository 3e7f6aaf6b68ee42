#pragma once

#include "config/config.h"
#include "drivers/contract/finding.h"
#include "provisioning/new_cluster.h"

/// Chooses the `preflight` commands that `clustd init` writes. Thread: main.
namespace clustd::provisioning {

/// Stores the known commands that pass on this machine in @p cluster. Returns a message for each.
[[nodiscard]] QStringList addPreflightCommands(NewCluster &cluster);

/// Warns of each command that `init` has written, but that may be wrong for its unit on this host.
[[nodiscard]] QList<drivers::Finding> examinePreflightCommands(const config::Config &config);

} // namespace clustd::provisioning
