#pragma once

#include "config/config.h"
#include "provisioning/programs.h"

#include <QJsonObject>

/// The functions that put this machine's services in their final state after `clustd leave` has
/// stopped the daemon. They are idempotent. They report what they do and what the user must still
/// do.
/// Thread: the main thread. All functions block.
namespace clustd::provisioning {

/// Hands the services back to the operating system when the last machine leaves the cluster. The
/// services keep running and are set to start at boot. Returns false if a service does not work.
[[nodiscard]] bool returnServicesToOs(const config::Config &config, const ProgressCallback &report);

/// Returns one sentence for each service that dissolving the cluster stops or restarts here.
[[nodiscard]] QStringList describeServiceInterruptions(const config::Config &config);

/// Returns whether and how the services run now, before `init` takes them over.
/// @param earlier What an unfinished `init` has captured. It takes precedence, because that command
/// may have stopped the services.
[[nodiscard]] QJsonObject captureServiceStates(const config::Config &config, QJsonObject earlier);
/// Returns the services to the captured @p states, and enables the @p units that `init` disabled.
/// Returns false if any of that fails.
[[nodiscard]] bool restoreServiceStates(const config::Config &config, const QJsonObject &states,
    const QStringList &units, const ProgressCallback &report);

/// Keeps the services stopped after this machine has left the cluster, because a remaining machine
/// may be running them. The exception is an enabled systemd unit with `run_on: all`, which this
/// function starts again.
void keepServicesStopped(const config::Config &config, const ProgressCallback &report);

/// Makes this machine's database reject the login of the cluster that it leaves, whose password
/// every former member knows. Call it after clustd has stopped, and before the database starts.
void closeDatabaseToCluster(const config::Config &config, const ProgressCallback &report);

/// Claims the systemd units whose services the drivers run themselves. Errors: System.
[[nodiscard]] Result<void> claimReplacedUnits(const config::Config &config);
void releaseReplacedUnits(const config::Config &config);

} // namespace clustd::provisioning
