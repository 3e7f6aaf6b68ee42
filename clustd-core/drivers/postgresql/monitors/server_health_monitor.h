#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/sql/monitoring_queries.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

struct DiskSpace
{
    QString mountPoint;
    qint64 availableBytes = 0;
    qint64 totalBytes = 0; ///< Not positive if the disk cannot be read.
    qint64 reservedBytes = 0; ///< Free, but not available to ordinary users.
};
[[nodiscard]] DiskSpace readDiskSpace(const QString &directory);

/// Warns early of conditions that would stop a database or break its guarantees: a nearly full
/// disk, failing WAL archiving, settings that bypass synchronous commit, checksum failures,
/// collation mismatches, and pending restarts.
///
/// Thread: the driver chain's thread. Owner: the driver.
class ServerHealthMonitor : public AlarmSource
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    /// @param versionCommand returns the command that prints the installed server's version
    ServerHealthMonitor(SqlSession &server, std::function<ChildSpec()> versionCommand,
        const PostgresqlSettings &settings, QObject *parent,
        std::function<DiskSpace(const QString &directory)> spaceOf = readDiskSpace);

    /// Starts polling the server. Call it after the server has started. Calling it again is safe.
    void startPolling(bool isPrimary);
    void stopPolling();
    void setSynchronous(bool isSynchronous) { m_isSynchronous = isSynchronous; }
    /// Raises the alarm `unsafe-commits` for a limited time, if replication is synchronous. Call
    /// this after clustd has reverted someone else's change to synchronous_standby_names.
    void recordStandbyNamesEditReverted();
    /// Whether this machine's collation version differs from the one that built the indexes.
    [[nodiscard]] bool hasCollationMismatch() const
    {
        return isRaised(QStringLiteral("collation-differs"));
    }

Q_SIGNALS:
    /// Emitted at each poll, so that the driver can run its other periodic checks.
    void pollStarted();
    /// Asks the driver to restart the local replica, which does not interrupt the primary.
    void replicaRestartRequested(const QString &why);

private:
    void poll();
    void checkDiskSpace();
    void collectRestartReasons(const queries::PendingRestartInfo &pending);
    void handleRestartReasons(const QStringList &waiting);
    void checkCollations();
    [[nodiscard]] QString adviceForPendingRestart() const;
    void checkArchiving(const QString &failing);
    void checkSynchronousCommit(const queries::PrimaryHealth &health);

    SqlSession &m_localSession;
    const std::function<ChildSpec()> m_versionCommand;
    const std::function<DiskSpace(const QString &)> m_readDiskSpace;
    const QString m_dataDirectoryPath;
    const std::optional<Account> m_serverAccount;
    bool m_isSynchronous = false;
    bool m_isPrimary = false;
    Instant m_archivingLastWorkedAt{}; ///< When archiving was last seen to work.
    std::optional<Instant> m_standbyNamesEditRevertedAt;
    QString m_pendingRestartReasons; ///< Why a restart was pending at the last poll.
    Instant m_restartPendingSince{};
    /// True if the primary must restart before its replicas do. This applies when a setting such as
    /// max_connections is being lowered, because a replica's value must be at least the primary's.
    bool m_mustPrimaryRestartFirst = false;
    /// The age of the oldest connection from a replica; empty if no replica is connected.
    std::optional<Duration> m_oldestReplicaConnectionAge;
    ToolRun m_versionProcess;
    QTimer m_pollTimer;
    /// Triggers the disk space check. This timer also runs while the server is down, because a full
    /// disk may be the reason why it is down.
    QTimer m_diskSpaceTimer;
};

} // namespace clustd::drivers
