#pragma once

#include "commands/control_session.h"

/// The steps of `clustd maintenance`. Thread: main; the functions block.
namespace clustd::daemon {

/// Returns the first machine of --prefer that could take over now, or an empty string.
[[nodiscard]] QString findPreferredSuccessor(
    ControlSession &session, const control::ClusterStatus &status, const Arguments &arguments);

/// Sends the request `maintenance`. If that makes a master step down, waits until a successor keeps
/// serving, and adds that machine to the reply as `to`. A deferred signal cancels a move that has
/// not begun. It also waits for drains. Prints any failure with the state that it leaves, and
/// returns its exit code.
[[nodiscard]] std::expected<QCborMap, ExitCode> requestMaintenance(
    ControlSession &session, const Arguments &arguments, QCborMap params);

/// Carries out `clustd maintenance --all`, with @p params for each instance.
[[nodiscard]] ExitCode setMaintenanceOfHost(const Arguments &arguments, const QCborMap &params);

} // namespace clustd::daemon
