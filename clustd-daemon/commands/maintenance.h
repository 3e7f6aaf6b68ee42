#pragma once

#include "commands/host_instances.h"
#include "commands/successor_watch.h"

#include <functional>
#include <memory>
#include <vector>

/// The steps of `clustd maintenance`. Thread: main; the functions block.
namespace clustd::daemon {

/// Returns the kind that the parameters of a request `maintenance` name.
[[nodiscard]] election::MaintenanceKind kindOf(const QCborMap &params);

/// Returns the first machine of --prefer that could take over now, or an empty string.
[[nodiscard]] QString findPreferredSuccessor(
    ControlSession &session, const control::ClusterStatus &status, const Arguments &arguments);

/// After a deferred signal, asks the daemon to cancel the request. Its reply then tells whether
/// that was in time.
[[nodiscard]] ControlSession::Answer requestUnlessInterrupted(
    ControlSession &session, const QString &method, const QCborMap &params);

/// A request `maintenance` that the daemon has accepted.
struct BegunMaintenance
{
    ControlSession *session = nullptr;
    QCborMap reply;
    std::unique_ptr<SuccessorWatch> watch = {}; ///< Null unless a master is handing over.
};

/// Sends the request `maintenance`. A deferred signal cancels a move that has not begun. Prints any
/// failure with the state that it leaves, and returns its exit code.
[[nodiscard]] std::expected<BegunMaintenance, ExitCode> beginMaintenance(
    ControlSession &session, const Arguments &arguments, QCborMap params);

/// Prints the failure of the maintenance with the given index, and returns its exit code.
using ReportFailure = std::function<ExitCode(std::size_t, const Error &)>;

/// Watches all successors together, adds each to its reply as `to`, and then waits for drains. It
/// stops at the first failure.
[[nodiscard]] ExitCode awaitMaintenances(
    const std::vector<BegunMaintenance *> &all, const ReportFailure &fail);

/// Takes the turn of this host for @p instances, or changes nothing. Prints the result.
[[nodiscard]] ExitCode takeTurn(
    const std::vector<HostInstance> &instances, const Arguments &arguments, const QCborMap &params);

/// Carries out `clustd maintenance` with --all or `--kind update`, with @p params for each
/// instance.
[[nodiscard]] ExitCode setMaintenanceOfHost(const Arguments &arguments, const QCborMap &params);

} // namespace clustd::daemon
