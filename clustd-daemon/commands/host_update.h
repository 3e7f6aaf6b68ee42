#pragma once

#include "arguments.h"
#include "control/host_readiness.h"

/// The forms of `clustd host` that change the host. Thread: main; the functions block.
namespace clustd::daemon {

/// Hands `clustd host update` to its unit, and shows its progress.
[[nodiscard]] ExitCode updateHost(const Arguments &arguments);
/// Carries the stored update on from its phase. clustd-update.service runs this.
[[nodiscard]] ExitCode continueUpdate();
/// Takes the host out of service while it shuts down. clustd-host.service runs this.
[[nodiscard]] ExitCode announceShutdown(const Arguments &arguments);

[[nodiscard]] control::StopWaivers stopWaiversOf(const Arguments &arguments);

} // namespace clustd::daemon
