#pragma once

#include "config/config.h"

/// Finds the state that a previous run stored under a different machine id or `state_dir`.
/// Thread: any.
namespace clustd::daemon {

/// Returns the state directory that this machine used before its id or `state_dir` was changed. The
/// directory is recognised by the machine address that is stored in it. Returns an empty string if
/// the current state directory already has state, or if no previous directory is found.
[[nodiscard]] QString formerStateFolder(const config::Config &config);

/// Takes over the state that a previous run left under another machine id or `state_dir`. First
/// fences whatever that run left running. Then moves its files to the current state directory, and
/// stores that directory's path for the next start.
/// Call it before the guard process starts (rule T5). Returns false, and logs the reason, if part
/// of the previous run may still be running.
[[nodiscard]] bool takeFormerState(const config::Config &config);

} // namespace clustd::daemon
