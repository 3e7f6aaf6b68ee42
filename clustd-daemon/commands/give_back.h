#pragma once

#include "config/config.h"

/// After clustd has ended on a machine that leaves: who starts the services now. Both print what
/// they do, and what is left to the user. Thread: main; both block.
namespace clustd::daemon {

/// On the last machine they run on, and start at boot. False: one of them does not.
[[nodiscard]] bool giveServicesBack(const config::Config &config);

/// On any other only those run that were everywhere, and that the system starts at boot.
void keepServicesStopped(const config::Config &config);

} // namespace clustd::daemon
