#pragma once

#include "config/config.h"
#include "control/control_api.h"
#include "util/result.h"

#include <QByteArrayList>

namespace clustd::provisioning {

/// Tests and reloads this machine's services for `clustd sync`. Thread: main; blocks.
struct SyncServices
{
    const config::Config &config;
    QStringList runningDrivers;
    bool reportsRestarts = true; ///< False if it is not known whether anything has changed.
    QStringList crashedDrivers = {}; ///< See driversCrashedSince().

    /// Runs the `preflight` commands, except those that need a mount of the master. Errors:
    /// Refused.
    [[nodiscard]] Result<void> runPreflight() const;
    struct ReloadResult
    {
        QStringList notes; ///< What was done, and where a restart is due.
        bool hasReloaded = false;
    };
    /// Reloads the running services that list one of the @p changed paths. Errors: System.
    [[nodiscard]] Result<ReloadResult> reload(const QByteArrayList &changed) const;
    /// Returns the drivers that have failed on this machine, or that no longer run. A driver with
    /// `on_failure: ignore` counts only if it is one of @p senders.
    [[nodiscard]] QStringList failedDrivers(
        const control::ClusterStatus &status, const QStringList &senders) const;
};

/// Returns the drivers whose last run on @p machine has ended in a failure at or after @p since.
/// The status does not show these if they had run for a while before.
/// @param events the reply to an `events` request
/// @param since seconds since 1970
[[nodiscard]] QStringList driversCrashedSince(
    const QCborMap &events, const QString &machine, qint64 since);

/// Reloads systemd if one of the @p changed paths is a unit or a drop-in. Errors: System.
[[nodiscard]] Result<void> reloadUnitFiles(const QByteArrayList &changed);

} // namespace clustd::provisioning
