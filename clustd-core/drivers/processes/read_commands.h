#pragma once

#include "drivers/processes/command.h"
#include "yaml/section.h"

/// Keys that say what to execute, for every type that runs processes.
namespace clustd::drivers {

/// A text for the shell, or a list of words for no shell; empty where the key is absent or faulty.
/// Only `check` and `preflight` may be none.
[[nodiscard]] Command readCommand(
    const yaml::Section &driver, const QString &key, yaml::Reading &reading);

/// `env:`, without the names that clustd sets itself.
[[nodiscard]] Environment readEnvironment(const yaml::Section &driver, yaml::Reading &reading);

} // namespace clustd::drivers
