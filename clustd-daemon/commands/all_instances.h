#pragma once

#include "arguments.h"

namespace clustd::daemon {

/// The option --all, for commands that support runForAll().
[[nodiscard]] QCommandLineOption allOption();

/// How much of each instance's output is printed.
enum class Extent { FirstLine, Everything };

/// Runs the current command once for each clustd instance on this machine. Prints the results,
/// starting with the most severe one.
/// @return the most severe exit code
/// Thread: main; blocks until all runs have ended.
[[nodiscard]] ExitCode runForAll(const Arguments &arguments, Extent extent);

} // namespace clustd::daemon
