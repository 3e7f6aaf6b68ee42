#pragma once

namespace clustd::daemon {

/// The exit codes of clustd. Scripts rely on these numbers (docs/COMMANDS.md).
enum class ExitCode {
    Done = 0,
    Failed = 1,
    Usage = 2,
    Config = 3,
    Unreachable = 4,
    Forbidden = 5,
    NoMaster = 6,
    TimedOut = 7,
    Degraded = 8
};

} // namespace clustd::daemon
