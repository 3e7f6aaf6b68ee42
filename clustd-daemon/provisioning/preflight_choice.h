#pragma once

#include "provisioning/listening_ports.h"
#include "provisioning/new_cluster.h"

/// Chooses the `preflight` commands that `clustd init` writes. Thread: main.
namespace clustd::provisioning {

/// Returns the configuration test of @p unit, if one is known that is harmless and can pass on a
/// follower. Otherwise it returns an empty string. It does no I/O.
[[nodiscard]] QString knownPreflightCommand(
    const QString &unit, const QList<ListeningSocket> &sockets, const NewCluster &cluster);

/// Stores the known commands that pass on this machine in @p cluster. Returns a message for each.
[[nodiscard]] QStringList addPreflightCommands(NewCluster &cluster);

} // namespace clustd::provisioning
