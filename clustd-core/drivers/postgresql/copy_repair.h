#pragma once

#include "drivers/postgresql/copy_fetch.h"
#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/saved_wal.h"

namespace clustd::drivers {

/// Repairs a replica whose server is down. pg_rewind discards the writes that only this machine
/// has. If that is not enough, a base backup replaces the data.
///
/// Thread: the driver chain's. Owner: the driver.
/// Errors: reported by troubleOccurred(), and retried until cancel() is called.
class CopyRepair : public QObject
{
    Q_OBJECT
public:
    /// @p master, @p folder and @p memory must outlive this object.
    /// @param master a session with the master's PostgreSQL server
    CopyRepair(const PostgresqlSettings &settings, const DataFolder &folder, CopyMemory &memory,
        PsqlSession &master, const CopyFetch::ToolSpec &spec, const ProcessScope &scope,
        const QString &driver, QObject *parent);

    using Source = CopyFetch::Source;
    /// Starts a repair with pg_rewind, and falls back to a base backup if the rewind fails.
    /// @param divergence the WAL position from which the replica has writes that the master lacks
    void rewind(const Source &source, quint64 divergence);
    void fetch(const Source &source, CopyFetch::ExistingData existingData);
    /// Switches a running repair to a new master. If pg_rewind has not changed the data yet, the
    /// repair is cancelled instead.
    void setSource(const Source &source);

    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// Aborts the repair. ended(false) is emitted once the running tool has exited.
    void cancel();
    /// The progress of the running base backup; empty if no backup is running.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const
    {
        return m_baseBackup.progress();
    }
    void markStreaming() { m_baseBackup.markStreaming(); }
    void removeLeftovers() { m_baseBackup.removeLeftovers(); }
    void cancelCleanup() { m_baseBackup.cancelCleanup(); }

Q_SIGNALS:
    /// Emitted when the repair has finished or was cancelled.
    /// @param isRepaired true if the replica's data no longer diverge from the master's
    void ended(bool isRepaired);
    void progressChanged();
    void troubleOccurred(const clustd::drivers::RepairTrouble &trouble);

private:
    void begin(const Source &source);
    void awaitCheckpoint(quint64 divergence);
    void dryRunRewind(quint64 divergence);
    void runRewind(const QStringList &argv, quint64 divergence);
    void checkWalForRecovery();
    [[nodiscard]] bool hasRestoreCommand() const;
    /// Calls @p then if the master still has a given WAL file, and takes a base backup otherwise.
    /// @param nameEnd the whole WAL file name, or its last 16 digits to accept any timeline
    void requireWalOnMaster(const QString &nameEnd, const std::function<void()> &then);
    void fallBackToBaseBackup(const QString &reason);
    void retryAfter(std::chrono::milliseconds after, const std::function<void()> &what);
    void end(bool isRepaired);

    const PostgresqlSettings m_settings;
    const DataFolder &m_dataDirectory;
    CopyMemory &m_persistentState;
    PsqlSession &m_masterSession;
    const CopyFetch::ToolSpec m_makeToolSpec;
    const QString m_driverName;
    Source m_source;
    /// Keeps pg_rewind from destroying WAL files that the replica needs. Set only while pg_rewind
    /// runs.
    std::optional<SavedWal> m_savedWal;
    bool m_isRunning = false;
    bool m_isCancelled = false;
    ToolRun m_tool;
    QTimer m_retryTimer;
    CopyFetch m_baseBackup;
};

} // namespace clustd::drivers
