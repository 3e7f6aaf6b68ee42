#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QByteArrayList>

namespace clustd::provisioning {

/// Tests and reloads this machine's services for `clustd sync`. Thread: main; blocks.
struct SyncServices
{
    const config::Config &config;
    QStringList runningDrivers;
    bool reportsRestarts = true; ///< False if it is not known whether anything has changed.

    /// Runs the `preflight` commands, except those that need a mount of the master. Errors:
    /// Refused.
    [[nodiscard]] Result<void> runPreflight() const;
    /// Reloads the running services that list one of the @p changed paths. Returns what it has
    /// done, and where a restart is due. Errors: System.
    [[nodiscard]] Result<QStringList> reload(const QByteArrayList &changed) const;
};

/// Reloads systemd if one of the @p changed paths is a unit or a drop-in. Errors: System.
[[nodiscard]] Result<void> reloadUnitFiles(const QByteArrayList &changed);

} // namespace clustd::provisioning
