#pragma once

#include "config/config.h"
#include "provisioning/programs.h"

/// The functions that put this machine's services in their final state after `clustd leave` has
/// stopped the daemon. They are idempotent. They report what they do and what the user must still
/// do.
/// Thread: the main thread. All functions block.
namespace clustd::provisioning {

/// Hands the services back to the operating system when the last machine leaves the cluster. The
/// services keep running and are set to start at boot. Returns false if a service does not work.
[[nodiscard]] bool returnServicesToOs(const config::Config &config, const ProgressCallback &report);

/// Keeps the services stopped after this machine has left the cluster, because a remaining machine
/// may be running them. The exception is an enabled systemd unit with `run_on: all`, which this
/// function starts again.
void keepServicesStopped(const config::Config &config, const ProgressCallback &report);

} // namespace clustd::provisioning
