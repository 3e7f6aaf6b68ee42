#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/base_backup_directories.h"
#include "drivers/postgresql/files/repair_problem.h"
#include "drivers/postgresql/files/write_history.h"
#include "drivers/postgresql/server/server_log_keeper.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QObject>
#include <QStringList>
#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

class PersistentReplicationState;

/// Takes a base backup of the master's database and installs it in place of the local data. If the
/// disks have room for both, the old data stay usable until the backup is complete.
///
/// Thread: the driver chain's. Owner: ReplicaRepair.
/// Errors: reported by problemOccurred(), and retried until cancel() is called.
class BaseBackupJob : public QObject
{
    Q_OBJECT
public:
    /// Builds the process specification for running a PostgreSQL tool.
    using ChildSpecFactory = std::function<ChildSpec(const QStringList &argv)>;

    /// Describes the data that the base backup replaces.
    enum class LocalDataState {
        /// The local data are missing, or are an earlier state of the master's data apart from
        /// writes that a rewind may discard. They are deleted.
        MissingOrBehind,
        /// Like MissingOrBehind, but the data may still be mounted. The job then ends.
        Absent,
        /// The local data contain writes that the master lacks. They are moved aside if possible.
        Diverged,
        /// The data directory holds an unrelated database with user data. The base backup is taken
        /// only if that database can be moved aside and kept.
        UnrelatedDatabase
    };

    enum class Purpose {
        Clone, ///< Only this purpose uses the user's `copy` command.
        RewindImpossible,
        /// The local data could be rewound, so they are deleted only for a complete backup without
        /// a checksum failure. If that is impossible, the job emits declined().
        InPlaceOfRewind
    };

    /// @p master and @p persistentState must outlive this object.
    /// @param master a session with the master's PostgreSQL server
    BaseBackupJob(PostgresqlSettings settings, PersistentReplicationState &persistentState,
        SqlSession &master, ChildSpecFactory spec, const ProcessScope &scope, QString driver,
        QObject *parent);

    struct MasterEndpoint
    {
        QString host; ///< The master's host name or address.
        /// The libpq connection string for the master, without a database name.
        QString conninfo;
        WriteHistory history = {}; ///< The master's history, as it was last read.

        /// Returns the connection string with timeouts and TCP keepalives added. Without them, a
        /// tool would wait for hours on a master that has lost power. The user's settings come
        /// later in the string, so they override the added ones.
        [[nodiscard]] QString conninfoWithKeepalives() const
        {
            return QStringLiteral(
                       "connect_timeout=10 keepalives_idle=10 keepalives_interval=5 "
                       "keepalives_count=4 tcp_user_timeout=30000 "
                       "options='-c search_path=pg_catalog,pg_temp -c tcp_user_timeout=30000' ")
                + conninfo;
        }
    };
    void start(const MasterEndpoint &source, LocalDataState existingData, Purpose purpose);
    /// Call it only while no base backup is running.
    void setCopyCommand(const Command &command) { m_settings.customCloneCommand = command; }
    /// Sets the master from which base backups are taken. A running backup continues, and the next
    /// attempt uses the new master.
    void setMasterEndpoint(const MasterEndpoint &source);
    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// Whether the last job has met a checksum failure in the master's data.
    [[nodiscard]] bool hasFoundDamage() const { return m_hasFoundDamage; }
    /// Aborts the backup. ended(false) is emitted once the running tool has exited.
    void cancel();
    /// The progress of the running base backup; empty if no backup is running.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const { return m_progress; }

    /// Records that the replica is streaming, which proves that the last backup was usable.
    void recordReplicaStreaming();

    /// Deletes the remains of earlier backups and replaced data in the background.
    void startOldDataCleanup();
    /// Aborts the background deletion that startOldDataCleanup() started. The next call of
    /// startOldDataCleanup() deletes the remaining files.
    void cancelOldDataCleanup() { m_oldDataCleanupRunner.cancel(); }

Q_SIGNALS:
    void ended(bool isBackupInstalled);
    /// Emitted instead of ended() if the job has given up, and has left the local data unchanged.
    void declined(const QString &reason);
    void progressChanged();
    void problemOccurred(const clustd::drivers::RepairProblem &problem);

private:
    [[nodiscard]] bool areDataAbsent() const;
    [[nodiscard]] bool cancelIfDataHaveReturned();
    void prepareDirectories();
    void freeDiskSpaceAndRunBackup();
    void reportDiskTooSmall();
    void runBackup();
    [[nodiscard]] bool hasChecksumFailure() const;
    void detectChecksumFailure();
    [[nodiscard]] bool mustKeepOldData() const;
    void decline(const QString &reason);
    void installCopyIfInHistory();
    void installBackup();
    [[nodiscard]] bool tryMoveOldDataAside(bool hasRoom);
    void removePaths(const QStringList &paths, const std::function<void()> &then);
    void pollProgress();
    void setProgress(const std::optional<control::CopyRow> &progress);
    void runTool(const QStringList &argv, const QString &what, const std::function<void()> &then,
        const QList<QByteArray> &environment = {}, bool isPgBasebackup = false);
    void reportProblemAndRetry(const RepairProblem &problem);
    void retryAfterError(const Error &error);
    [[nodiscard]] bool stopRunning();
    void finish(bool isBackupInstalled);
    [[nodiscard]] bool shouldUseCustomCopyCommand() const;

    PostgresqlSettings m_settings;
    PersistentReplicationState &m_persistentState;
    SqlSession &m_sessionToMaster;
    const ChildSpecFactory m_childSpecFactory;
    /// The application_name by which this base backup is found in the master's statistics views.
    const QString m_applicationName;
    const QString m_driverName;
    const ServerLogKeeper m_logKeeper;
    MasterEndpoint m_masterEndpoint;
    LocalDataState m_localDataState = LocalDataState::MissingOrBehind;
    Purpose m_purpose = Purpose::Clone;
    std::optional<BaseBackupDirectories> m_directories;
    bool m_isRunning = false;
    bool m_isCancelled = false;
    bool m_hasFoundDamage = false;
    bool m_isOldDataMovedAway = false; ///< The old data have been deleted or moved aside.
    QString m_preservedOldDataPath; ///< Where the old data were moved; empty if they were not kept.
    /// True from the installation of a base backup until the replica streams WAL, which proves that
    /// the backup was usable.
    bool m_isLastBackupUnverified = false;
    quint64 m_consecutiveFailures = 0;
    /// The last attempt filled a local disk, so the next one deletes the old data first.
    bool m_hasRunOutOfSpace = false;
    /// The delay after the next failure. It doubles with each backup that is started, because
    /// every backup costs the primary a checkpoint and a WAL segment.
    std::chrono::milliseconds m_retryDelay{};
    ToolRun m_toolRunner;
    ToolRun m_oldDataCleanupRunner;
    QTimer m_retryTimer;
    QTimer m_progressTimer;
    Instant m_backupStartedAt{};
    std::optional<control::CopyRow> m_progress;
};

} // namespace clustd::drivers
