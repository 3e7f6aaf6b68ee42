#pragma once

#include "config/config_loader.h"
#include "provisioning/daemon_access.h"
#include "provisioning/driver_checks.h"
#include "provisioning/new_config_file.h"
#include "provisioning/unfinished.h"

#include <functional>

namespace clustd::provisioning {

/// Makes the changes to a host for `clustd init` and `clustd join`. The caller must hold a
/// CommandLock and a DeferredSignals object.
///
/// An interrupted command can be run again. If the configuration file has not been written yet, the
/// new run repeats all steps. Otherwise it only calls start().
///
/// Thread: main; blocks.
/// Errors: begin(), write() and start() return Timeout for any failure that leaves the host partly
/// set up.
class HostSetup
{
public:
    /// Other software that currently starts the service or moves its virtual IP.
    struct ConflictingSoftware
    {
        QStringList enabledServiceUnits = {};
        bool isVipManagedByKeepalived = false;
    };

    /// @p file must outlive this object.
    /// @param kind The command that is running: Init or Join.
    /// @param startsClustd Pass false if the user will start clustd manually.
    HostSetup(const NewConfigFile &file, Unfinished::Kind kind, bool startsClustd);

    /// Returns whether the interrupted `init` or `join` that @p record describes has already
    /// written the configuration @p file.
    [[nodiscard]] static bool hasWritten(const Unfinished &record, const QString &file);
    /// Undoes an `init` or `join` that was interrupted before it wrote the configuration @p file.
    /// Returns false if there was no such command. Errors: System.
    [[nodiscard]] static Result<bool> undoInterruptedSetup(const QString &file);

    [[nodiscard]] Unfinished &record() { return m_progressRecord; }

    /// Starts the setup. It first stores @p details on disk, so that an interrupted command can be
    /// resumed. It then disables the service's systemd units and stops keepalived. If it disables
    /// any units, it also repeats the drivers' preflight checks.
    /// @return the warnings from those checks
    [[nodiscard]] Result<QList<Finding>> begin(
        const config::Loaded &loaded, const ConflictingSoftware &obstacles, QJsonObject details);
    /// Stops clustd if it is still running with the previous configuration. Then deletes the stored
    /// state of the previous cluster. Errors: System.
    [[nodiscard]] Result<void> leavePreviousCluster(
        const config::Config &config, DaemonAccess &daemon) const;
    /// Prepares the machine's stored state, then writes the configuration file.
    /// @param prepareState Does the preparation, such as storing the join key. It runs first,
    /// because a resumed command skips write() once the file is written.
    [[nodiscard]] Result<void> write(
        const config::Loaded &loaded, const std::function<Result<void>()> &prepareState);
    /// Starts clustd, unless the user will start it manually. Then deletes the file that marks the
    /// command as unfinished.
    /// @param confirm Runs after clustd has been started. If it fails, the command stays
    /// unfinished.
    [[nodiscard]] Result<void> start(const config::Config &config, DaemonAccess &daemon,
        const std::function<Result<void>()> &confirm = {});
    /// Starts clustd on a host where `init` or `join` has already finished. A running clustd is not
    /// restarted. Errors: System.
    [[nodiscard]] Result<void> startClustdAfterSetup(const config::Config &config) const;

private:
    const NewConfigFile &m_configFile;
    const config::Instance m_instance;
    const bool m_shouldStartClustd;
    Unfinished m_progressRecord;
};

} // namespace clustd::provisioning
