#pragma once

#include "commands/control_session.h"

/// The implementation of `clustd status --wait`. Thread: main; blocks.
namespace clustd::daemon {

struct StatusWait
{
    enum class Goal { Ok, ServiceActive };
    Goal goal = Goal::Ok;
    std::chrono::milliseconds timeout = {};
};

/// Reads --wait and --for. Returns nothing if neither is given. Errors: Usage.
[[nodiscard]] Result<std::optional<StatusWait>> readStatusWait(const Arguments &arguments);

struct StatusWaitResult
{
    std::unique_ptr<ControlSession> session;
    ControlSession::Answer answer; ///< The last reply to `get_cluster`
    bool isReached = false;
};

/// Polls the daemon until the cluster reaches the requested state, the timeout expires or access is
/// denied. Polling continues while the daemon does not answer. Errors: as ControlSession::make().
[[nodiscard]] std::expected<StatusWaitResult, ExitCode> awaitStatus(
    const StatusWait &wait, const Arguments &arguments);

} // namespace clustd::daemon
