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
/// - `undo` reverts `put`. If the user edited the file in place, the daemon returns to the
///   configuration in the request's field `previous`, provided that this machine used it before.
///   The user's edit stays in the file.
///
/// This object acquires the CommandLock in `check` and keeps it.
///
/// Thread: main; blocks.
/// Errors: after a failed `put`, Refused means that nothing has changed.
class FileChange
{
public:
    using HostCheck = std::function<QList<Finding>(const config::Config &)>;

    /// @p daemon must outlive this object.
    /// @param checkLastResort A preflight check of this host. It is called if the new configuration
    /// changes the key `last_resort` or `watchdog`.
    FileChange(QString file, DaemonAccess &daemon, HostCheck checkLastResort);

    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);
    /// Stores the join key from the `check` request, if the new configuration was installed. Call
    /// this function after the last request. The join key signs joins and departures, and a machine
    /// that was set up by hand does not have it yet.
    [[nodiscard]] Result<void> finish() const;

private:
    [[nodiscard]] Result<QJsonObject> check();
    [[nodiscard]] Result<void> put();
    [[nodiscard]] Result<void> undo(const QByteArray &previous);
    [[nodiscard]] Result<void> restoreFiles() const;
    [[nodiscard]] Result<void> checkFileContent(const QByteArray &yaml) const;
    [[nodiscard]] Result<QCborMap> reload(bool isDryRun) const;
    [[nodiscard]] bool isEditedInPlace() const { return m_previous.yaml == m_proposed.yaml; }

    const QString m_file;
    DaemonAccess &m_daemon;
    const HostCheck m_checkLastResort;
    std::optional<CommandLock> m_lock;
    /// The last `check` request. It contains the new configuration and possibly the join key.
    QJsonObject m_checkRequest;
    config::Loaded m_previous;
    config::Loaded m_proposed;
    /// The content of the revision file before put(), as runner::recordAppliedRevision() returned
    /// it. It is needed to undo put().
    std::optional<QByteArray> m_previousRevision;
    /// The content of the backup file (FILE.old) before put() replaced it. Empty if there was none.
    QByteArray m_previousBackup;
    bool m_isInstalled = false;
};

} // namespace clustd::provisioning
