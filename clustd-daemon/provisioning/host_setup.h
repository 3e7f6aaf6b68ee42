#pragma once

#include "config/config_loader.h"
#include "provisioning/daemon_access.h"
#include "provisioning/driver_checks.h"
#include "provisioning/new_config_file.h"
#include "provisioning/unfinished.h"

#include <functional>

namespace clustd::provisioning {

/// The changes that `init` and `join` make to a host. The configuration file is written last. A
/// command that was interrupted before that starts again from the beginning; after that, only
/// start() is left to do. The caller holds the CommandLock and defers signals.
///
/// Thread: main; blocks.
/// Errors: Timeout means that the command is unfinished. After any other error nothing has changed.
class HostSetup
{
public:
    /// Other software that currently starts the service or moves its virtual IP.
    struct Obstacles
    {
        QStringList enabledUnits = {};
        bool hasKeepalived = false;
    };

    /// @p file outlives this object.
    /// @param kind Init or Join
    /// @param startsClustd false if the user starts clustd
    HostSetup(const NewConfigFile &file, Unfinished::Kind kind, bool startsClustd);

    /// Whether the command of @p record has written its configuration @p file.
    [[nodiscard]] static bool hasWritten(const Unfinished &record, const QString &file);
    /// Undoes an `init` or `join` that was interrupted before it wrote the configuration @p file.
    /// Returns false if there was no such command. Errors: System.
    [[nodiscard]] static Result<bool> abandon(const QString &file);

    [[nodiscard]] Unfinished &record() { return m_record; }

    /// Records the command with @p details, disables the units and stops keepalived.
    /// @return the preflight warnings that remain once the units are disabled
    [[nodiscard]] Result<QList<Finding>> begin(
        const config::Loaded &loaded, const Obstacles &obstacles, QJsonObject details);
    /// Stops a clustd that runs for the previous configuration, and deletes its membership.
    /// Errors: System.
    [[nodiscard]] Result<void> leavePreviousCluster(
        const config::Config &config, DaemonAccess &daemon) const;
    /// Runs @p prepareState, then writes the configuration.
    [[nodiscard]] Result<void> write(
        const config::Loaded &loaded, const std::function<Result<void>()> &prepareState);
    /// Starts clustd, unless that is left to the user, and removes the record of the command.
    [[nodiscard]] Result<void> start(const config::Config &config, DaemonAccess &daemon);
    /// Starts clustd on a host that is already set up. It needs no record. Errors: System.
    [[nodiscard]] Result<void> startAgain(const config::Config &config) const;

private:
    const NewConfigFile &m_file;
    const config::Instance m_instance;
    const bool m_startsClustd;
    Unfinished m_record;
};

} // namespace clustd::provisioning
