#pragma once

#include "config/config.h"

/// Finds the state of a previous run after the machine id or `state_dir` was changed in the
/// configuration. Thread: any.
namespace clustd::daemon {

/// The directory in which this machine, identified by its address, last kept its state. Empty if
/// the current state directory is in use already, or if no other is found.
[[nodiscard]] QString formerStateFolder(const config::Config &config);

/// Runs before the guard starts (T5). Executes fence plans that were left under previous names,
/// moves the state to the current directory, and records that directory for the next start. Returns
/// false, and logs why, if part of a previous run may still be running.
[[nodiscard]] bool takeFormerState(const config::Config &config);

} // namespace clustd::daemon
