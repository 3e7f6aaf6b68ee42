#pragma once

#include "commands/command.h"

namespace clustd::daemon {

/// All commands, in the order of `clustd --help`. The commands of a group are adjacent.
[[nodiscard]] const std::vector<Command> &commandTable();

} // namespace clustd::daemon
