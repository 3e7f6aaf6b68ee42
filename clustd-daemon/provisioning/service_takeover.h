#pragma once

#include "config/config.h"
#include "provisioning/daemon_access.h"
#include "provisioning/programs.h"
#include "provisioning/unfinished.h"

/// The last step of `clustd init`: it waits for the service, and undoes the command if the service
/// does not start. The caller must hold a CommandLock and a DeferredSignals object.
/// Thread: main. The functions block.
namespace clustd::provisioning {

struct TakeoverTimeouts
{
    /// The time that a start usually takes. Neither a signal nor a failure before the election,
    /// which clustd retries, ends the wait earlier.
    std::chrono::milliseconds usual = std::chrono::seconds(5);
    /// How long the service may be down while no driver is starting or stopping.
    std::chrono::milliseconds idle = std::chrono::seconds(60);
};

/// Waits until the cluster runs the service. Only the drivers' own timeouts limit a start, because
/// a crash recovery may take hours. Errors: Timeout, if a signal has ended the wait. System, with
/// the reason, if the service failed.
[[nodiscard]] Result<void> awaitServiceStart(const config::Config &config, DaemonAccess &daemon,
    const ProgressCallback &report, const TakeoverTimeouts &timeouts = {});

/// Stops clustd, dissolves the new cluster, and returns the services to the states in @p record,
/// the progress file of `init`. It stores @p reason there for reasonOfUnfinishedUndo(). Errors:
/// Timeout, if the undo is unfinished. After any other error, for example if the cluster has
/// another member, clustd keeps the services and `init` is finished.
[[nodiscard]] Result<void> undoInit(const config::Config &config, DaemonAccess &daemon,
    Unfinished &record, const QString &reason, const ProgressCallback &report);

/// Returns why an interrupted undoInit() was begun for the configuration @p file; empty if there is
/// none.
[[nodiscard]] QString reasonOfUnfinishedUndo(const QString &file);

} // namespace clustd::provisioning
