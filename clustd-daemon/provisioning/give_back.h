#pragma once

#include "config/config.h"
#include "provisioning/programs.h"

/// Ends clustd's management of the services, after `leave` has stopped clustd. The functions report
/// what they do and what the user must still do. They are idempotent. Thread: main; all block.
namespace clustd::provisioning {

/// Hands the services back to the operating system when the last machine leaves the cluster. The
/// services keep running and are set to start at boot. Returns false if a service does not work.
[[nodiscard]] bool handServicesBackToSystem(
    const config::Config &config, const ProgressCallback &report);

/// Leaves the services stopped after this machine has left a cluster that continues to exist. Only
/// enabled systemd units with `run_on: all` are restarted.
void keepServicesStopped(const config::Config &config, const ProgressCallback &report);

} // namespace clustd::provisioning
