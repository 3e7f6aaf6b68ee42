#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/data_directory.h"

#include <QJsonObject>

namespace clustd::drivers {

/// This machine's PostgreSQL server while clustd does not run it: before `init`, and after the
/// cluster has been dissolved.
///
/// Thread: the main thread of a command. The functions may block, and can safely be repeated.
class StandaloneServer
{
public:
    explicit StandaloneServer(const DriverConfig &driver);

    /// Whether there is a systemd unit for this server.
    [[nodiscard]] bool hasSystemdUnit() const { return !m_systemdUnit.isEmpty(); }

    /// Returns how the server was started, if it runs, and whether it starts at boot.
    [[nodiscard]] QJsonObject captureState() const;
    /// Returns the server to the captured @p state, and returns a phrase for the user.
    /// Errors: System.
    [[nodiscard]] Result<QString> restoreState(const QJsonObject &state) const;

    /// Starts the server as a primary, on the same addresses and port as under clustd. If it has a
    /// systemd unit, it also starts at boot from now on. Errors: System.
    [[nodiscard]] Result<void> startAsPrimary() const;
    /// Takes the login and the password from the role `clustd`, ends its sessions, and reloads
    /// pg_hba.conf. DatabaseRoleMaintainer restores the role after a later `init`. Errors: System,
    /// also if the server is stopped or is a replica.
    [[nodiscard]] Result<void> disableClustdRole() const;
    /// Waits until the server accepts connections at @p host. Errors: System.
    [[nodiscard]] Result<void> waitUntilAcceptingConnections(const QString &host) const;
    /// Waits up to 15 s for the distribution's PostgreSQL unit to stop, then runs `systemctl
    /// reset-failed` on it. When clustd takes over a running server, it stops that server, which
    /// can leave the unit marked as failed.
    void resetFailedSystemdUnit() const;

private:
    /// Runs a command as the database's user. As root, it could be redirected to any file by a
    /// symbolic link that this user has created.
    [[nodiscard]] Result<QString> runAsOwner(const QStringList &command) const;
    /// Returns the path of Debian's start.conf; empty if this is not one of Debian's clusters.
    [[nodiscard]] QString startConfPath() const;
    [[nodiscard]] Result<QString> enableDebianAutoStart() const;
    /// Starts the server unless it runs. Uses the options and the log file of a captured @p state.
    [[nodiscard]] Result<QString> startWithPgCtl(const QJsonObject &state = {}) const;
    /// Waits while the server is starting or shutting down. Returns whether it then runs.
    [[nodiscard]] bool waitUntilSettled() const;

    PostgresqlSettings m_settings;
    DataDirectory m_directory;
    QString m_systemdUnit;
};

} // namespace clustd::drivers
