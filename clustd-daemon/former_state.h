#pragma once

#include "config/config.h"

/// What a previous run has left is where its file said, and the file may have been changed since:
/// another id, another `state_dir`. Thread: any.
namespace clustd::daemon {

/// Where this machine, by its address, last kept its state; empty: where it is to keep it now, or
/// nobody knows.
[[nodiscard]] QString formerStateFolder(const config::Config &config);

/// T5, before the guard begins: carries out the fence plans that were left under other names,
/// brings the state along, and notes where it is for the next time. False: something may still run,
/// as the log says.
[[nodiscard]] bool takeFormerState(const config::Config &config);

} // namespace clustd::daemon
