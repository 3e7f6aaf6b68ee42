#pragma once

#include "config/config.h"
#include "provisioning/programs.h"

/// Ends clustd's management of the services, after `leave` has stopped clustd. The functions report
/// what they do and what the user must still do. They are idempotent. Thread: main; all block.
namespace clustd::provisioning {

/// Hands the services back to the operating system when the last machine leaves the cluster. The
/// services keep running and are set to start at boot. Returns false if a service does not work.
[[nodiscard]] bool returnServicesToOs(const config::Config &config, const ProgressCallback &report);

/// Called after this machine has left a cluster that continues to exist. Starts the enabled systemd
/// units that have `run_on: all`. Leaves all other services stopped, because another machine may be
/// running them.
void keepServicesStopped(const config::Config &config, const ProgressCallback &report);

} // namespace clustd::provisioning
