#pragma once

#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/replica/base_backup_job.h"
#include "drivers/postgresql/replica/rewind_run.h"

namespace clustd::drivers {

/// Repairs a replica whose server is down. pg_rewind discards the writes that only this machine
/// has. If that is impossible, a base backup replaces the data. So does a complete and verified
/// base backup that fetches less.
///
/// Thread: the driver chain's. Owner: the driver.
/// Errors: reported by problemOccurred(), and retried until cancel() is called.
class ReplicaRepair : public QObject
{
    Q_OBJECT
public:
    /// @p master, @p dataDirectory and @p persistentState must outlive this object.
    /// @param master a session with the master's PostgreSQL server
    ReplicaRepair(const PostgresqlSettings &settings, const DataDirectory &dataDirectory,
        PersistentReplicationState &persistentState, SqlSession &master,
        const BaseBackupJob::ChildSpecFactory &spec, const ProcessScope &scope,
        const QString &driver, QObject *parent);

    using MasterEndpoint = BaseBackupJob::MasterEndpoint;
    /// Starts a repair with pg_rewind, and falls back to a base backup if the rewind fails.
    /// @param divergence the WAL position from which the replica has writes that the master lacks
    void startRewind(const MasterEndpoint &source, quint64 divergence);
    void startBaseBackup(const MasterEndpoint &source, BaseBackupJob::LocalDataState existingData);
    /// Switches a running repair to a new master. A rewind that has not changed the data yet is
    /// cancelled, because its divergence point is valid only for the previous master.
    void setMasterEndpoint(const MasterEndpoint &source);

    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// Aborts the repair. ended(false) is emitted once the running tool has exited.
    void cancel();
    /// The progress of the running rewind or base backup; empty if neither is running.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const
    {
        return m_rewindRunner.isRunning() ? m_rewindRunner.progress() : m_baseBackup.progress();
    }
    /// Moves the server's log and the user's files back into usable data. Call it before each
    /// launch, because a repair may have been interrupted.
    void restoreFilesSetAside() const;
    /// Applies the keys that a reload can change: `copy` and `parameters`.
    void updateSettings(const PostgresqlSettings &settings)
    {
        m_settings.serverParameters = settings.serverParameters;
        m_baseBackup.setCopyCommand(settings.customCloneCommand);
    }
    void recordReplicaStreaming() { m_baseBackup.recordReplicaStreaming(); }
    void startOldDataCleanup() { m_baseBackup.startOldDataCleanup(); }
    void cancelOldDataCleanup() { m_baseBackup.cancelOldDataCleanup(); }

Q_SIGNALS:
    /// Emitted when the repair has finished or was cancelled.
    /// @param isRepaired true if the replica's data no longer diverge from the master's
    void ended(bool isRepaired);
    void progressChanged();
    void problemOccurred(const clustd::drivers::RepairProblem &problem);

private:
    void markRepairStarted(const MasterEndpoint &source);
    void awaitMasterCheckpoint();
    [[nodiscard]] ChildSpec rewindCommand() const;
    void planRewind();
    void chooseRewindOrBaseBackup(const RewindPlan &plan);
    [[nodiscard]] QString setUserFilesAside(const QStringList &primaryEntries) const;
    void takeBaseBackupInPlaceOfRewind(const QString &reason);
    void runRewind();
    void checkWalAvailableAfterRewind();
    [[nodiscard]] bool hasRestoreCommand() const;
    /// Takes a base backup if the master no longer has the given WAL file. Otherwise calls @p then.
    /// @param nameEnd the file's full name, or the name without its timeline to match any timeline
    void takeBaseBackupIfMasterLacksWal(const QString &nameEnd, const std::function<void()> &then);
    void fallBackToBaseBackup(const QString &reason);
    void retryAfter(std::chrono::milliseconds after, const std::function<void()> &what);
    void finish(bool isRepaired);

    PostgresqlSettings m_settings;
    const DataDirectory &m_dataDirectory;
    PersistentReplicationState &m_persistentState;
    SqlSession &m_sessionToMaster;
    const BaseBackupJob::ChildSpecFactory m_childSpecFactory;
    const QString m_driverName;
    const ServerLogKeeper m_logKeeper;
    const AsideDirectory m_userFiles;
    MasterEndpoint m_masterEndpoint;
    /// Where the replica diverged, according to clustd's records. pg_rewind must go back this far.
    quint64 m_divergenceLsn = 0;
    QString m_backupRefusal; ///< Why no base backup may take this rewind's place, if that is known.
    bool m_hasPlanFailed = false;
    bool m_hasBegunAsRewind = false;
    bool m_isRunning = false;
    bool m_isCancelled = false;
    RewindRun m_rewindRunner;
    QTimer m_retryTimer;
    BaseBackupJob m_baseBackup;
};

} // namespace clustd::drivers
