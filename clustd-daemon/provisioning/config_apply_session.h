#pragma once

#include "config/config_loader.h"
#include "provisioning/daemon_access.h"
#include "provisioning/driver_checks.h"
#include "provisioning/unfinished.h"

#include <QJsonObject>

#include <functional>

namespace clustd::provisioning {

/// Performs the steps of `clustd apply` on one machine. Requests and replies are JSON objects, so
/// that they can be sent over SSH. The field `step` of a request has one of these values:
///
/// - `check` validates the new configuration in the field `config`, and checks that this machine
///   could run its drivers. The reply lists the `changes`, and contains the current file as
///   `previous`.
/// - `put` saves the current file as FILE.old, writes the new file and reloads the daemon.
/// - `undo` restores the file as it was before `put`, and reloads the daemon.
///
/// Special case: if the user edited this machine's file in place, no old file exists to restore.
/// `undo` then keeps the edited file, and reverts only the running daemon to the configuration that
/// the `undo` request supplies as `previous`. That configuration must match the one that this
/// machine used before `put`.
///
/// This object acquires the CommandLock in `check` and keeps it.
///
/// Thread: main; blocks.
/// Errors: after a failed `put`, Refused means that nothing has changed.
class ConfigApplySession
{
public:
    using HostPreflightCheck = std::function<QList<Finding>(const config::Config &)>;

    /// @p daemon must outlive this object.
    /// @param checkLastResort A preflight check of this host. It is called if the new configuration
    /// changes the key `last_resort` or `watchdog`.
    ConfigApplySession(QString file, DaemonAccess &daemon, HostPreflightCheck checkLastResort);

    [[nodiscard]] Result<QJsonObject> handleRequest(const QJsonObject &question);
    /// Stores the join key from the `check` request, if the new configuration was installed. Call
    /// this function after the last request. The join key signs joins and departures, and a machine
    /// that was set up by hand does not have it yet.
    [[nodiscard]] Result<void> storeJoinKeyIfConfigInstalled() const;

private:
    [[nodiscard]] Result<QJsonObject> validateProposedConfig();
    [[nodiscard]] Result<void> checkKeepsRecentAdmissions() const;
    [[nodiscard]] Result<void> installProposedConfig();
    [[nodiscard]] Result<void> rollBackConfig(const QByteArray &previous);
    [[nodiscard]] Result<void> restoreConfigAndBackupFiles() const;
    [[nodiscard]] Result<void> checkFileStillContains(const QByteArray &yaml) const;
    [[nodiscard]] Result<QCborMap> reloadDaemon(bool isDryRun) const;
    [[nodiscard]] bool isProposedConfigAlreadyInFile() const
    {
        return m_previousConfig.yaml == m_proposedConfig.yaml;
    }

    const QString m_configFilePath;
    DaemonAccess &m_daemon;
    const HostPreflightCheck m_checkHostFencingSupport;
    std::optional<CommandLock> m_commandLock;
    /// The last `check` request. It contains the new configuration and possibly the join key.
    QJsonObject m_configCheckRequest;
    config::Loaded m_previousConfig;
    config::Loaded m_proposedConfig;
    /// The old content of the revision file, kept for a rollback. That file records when and how
    /// the configuration last changed.
    std::optional<QByteArray> m_previousRevisionContent;
    /// The content of the backup file (FILE.old) before installProposedConfig() replaced it. Empty
    /// if there was none.
    QByteArray m_overwrittenBackupContent;
    bool m_isProposedConfigInstalled = false;
};

} // namespace clustd::provisioning
