#pragma once

#include "config/config.h"
#include "util/result.h"

/// Lets `clustd leave` undo a `clustd init --machine` that no machine has joined. Such a machine
/// may have no state file, and must be told apart from a member that has lost its own. Thread:
/// main.
namespace clustd::provisioning {

/// The file in the state directory that marks the machine on which `init --machine` was run. It
/// holds the number of connections that the event log had recorded before, in earlier clusters.
inline constexpr const char *kFounderFileName = "founder";

/// Records that this machine is creating a cluster. Errors: System.
[[nodiscard]] Result<void> recordFounder(const config::Config &config);

/// Returns whether this machine has created its cluster and has never been connected to another
/// machine since. Returns false if the event log is too incomplete to show that.
[[nodiscard]] bool isFounderWithoutPeers(const config::Config &config);

} // namespace clustd::provisioning
