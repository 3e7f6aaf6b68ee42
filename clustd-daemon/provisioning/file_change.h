#pragma once

#include "config/config_loader.h"
#include "provisioning/daemon_access.h"
#include "provisioning/driver_checks.h"
#include "provisioning/unfinished.h"

#include <QJsonObject>

#include <functional>

namespace clustd::provisioning {

/// The steps of `clustd apply` on one machine, as JSON requests and replies that can travel through
/// ssh. The `step` of a request is one of these:
///
/// - `check` reads `config` as this machine would, and checks that it could run the drivers. The
///   answer has `changes`, and the present file as `previous`.
/// - `put` writes the file, keeps the previous one as FILE.old, and reloads.
/// - `undo` restores what `put` has changed. If the file was edited in place, the daemon goes back
///   to `previous` of the request, provided that this was in force here. The edit stays in the
///   file.
///
/// This object holds the CommandLock from `check` on.
///
/// Thread: main; blocks.
/// Errors: after a failed `put`, Refused means that nothing has changed.
class FileChange
{
public:
    using HostCheck = std::function<QList<Finding>(const config::Config &)>;

    /// @p daemon outlives this object.
    /// @param checkLastResort runs if `last_resort` or `watchdog` changes
    FileChange(QString file, DaemonAccess &daemon, HostCheck checkLastResort);

    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);
    /// Call this after the last request. If the file was installed, this function stores the
    /// offered join key. Machines that were set up by hand need that key to verify joins and
    /// departures.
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
    QJsonObject m_offer; ///< The `check` request
    config::Loaded m_previous;
    config::Loaded m_proposed;
    std::optional<QByteArray> m_previousRevision; ///< From runner::recordApply()
    QByteArray m_previousBackup; ///< FILE.old before `put`; empty if there was none
    bool m_isInstalled = false;
};

} // namespace clustd::provisioning
