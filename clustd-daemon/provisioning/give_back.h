#pragma once

#include "config/config.h"
#include "provisioning/programs.h"

/// Hands the services back to the system after clustd has stopped for good. The functions report
/// what they do and what the user must still do. They can be repeated. Thread: main; all block.
namespace clustd::provisioning {

/// For the last machine: keeps the services running, and makes them start at boot. Returns false if
/// a service does not work.
[[nodiscard]] bool giveServicesBack(const config::Config &config, const ProgressReport &report);

/// For any other machine: restarts only the enabled units that have `run_on: all`.
void keepServicesStopped(const config::Config &config, const ProgressReport &report);

} // namespace clustd::provisioning
