#pragma once

#include "config/config.h"
#include "provisioning/programs.h"

/// Decides who starts the services after clustd has stopped for good. The functions report what
/// they do and what is left to the user, and can be repeated. Thread: main; all block.
namespace clustd::provisioning {

/// On the last machine the services keep running, and start at boot. False if one does not work.
[[nodiscard]] bool giveServicesBack(const config::Config &config, const ProgressReport &report);

/// On any other machine, only enabled units with `run_on: all` are started again.
void keepServicesStopped(const config::Config &config, const ProgressReport &report);

} // namespace clustd::provisioning
