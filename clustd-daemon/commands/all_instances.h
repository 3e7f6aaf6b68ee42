#pragma once

#include "arguments.h"

namespace clustd::daemon {

/// The option --all, for commands that support runForAll().
[[nodiscard]] QCommandLineOption allOption();

/// How much of each instance's output is printed.
enum class Extent { FirstLine, Everything };

/// Runs the current command for every clustd instance on this machine, and prints the results, the
/// worst first.
/// @return the worst exit code
/// Thread: main; blocks until all have ended.
[[nodiscard]] ExitCode runForAll(const Arguments &arguments, Extent extent);

} // namespace clustd::daemon
