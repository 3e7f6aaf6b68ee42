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
    /// @param master a session with the master's server; it, @p folder and @p memory must outlive
    /// this object
    CopyRepair(const PostgresqlSettings &settings, const DataFolder &folder, CopyMemory &memory,
        PsqlSession &master, const CopyFetch::ToolSpec &spec, const ProcessScope &scope,
        const QString &driver, QObject *parent);

    using Source = CopyFetch::Source;
    /// @param divergence the WAL position from which the replica has writes that the master lacks
    void rewind(const Source &source, quint64 divergence);
    void fetch(const Source &source, CopyFetch::ExistingData existingData);
    /// Changes the master during a repair. A rewind that has not yet changed the data is cancelled.
    void setSource(const Source &source);

    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// Aborts the repair. ended(false) is emitted once the running tool has exited.
    void cancel();
    /// This function and the next three forward to CopyFetch.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const
    {
        return m_fetch.progress();
    }
    void markStreaming() { m_fetch.markStreaming(); }
    void removeLeftovers() { m_fetch.removeLeftovers(); }
    void cancelCleanup() { m_fetch.cancelCleanup(); }

Q_SIGNALS:
    /// @param isRepaired true if the replica now has the master's history
    void ended(bool isRepaired);
    void progressChanged();
    void troubleOccurred(const clustd::drivers::RepairTrouble &trouble);

private:
    void begin(const Source &source);
    void awaitCheckpoint(quint64 divergence);
    void dryRunRewind(quint64 divergence);
    void runRewind(const QStringList &argv, quint64 divergence);
    void checkWalForRecovery();
    [[nodiscard]] bool hasArchive() const;
    /// Calls @p then if the master has the WAL file, and takes a base backup otherwise.
    /// @param nameEnd see queries::hasWalFile()
    void requireWalOnMaster(const QString &nameEnd, const std::function<void()> &then);
    void fallBackToBaseBackup(const QString &reason);
    void retryAfter(std::chrono::milliseconds after, const std::function<void()> &what);
    void end(bool isRepaired);

    const PostgresqlSettings m_settings;
    const DataFolder &m_dataDirectory;
    CopyMemory &m_memory;
    PsqlSession &m_masterSession;
    const CopyFetch::ToolSpec m_toolSpec;
    const QString m_driverName;
    Source m_source;
    std::optional<SavedWal> m_savedWal; ///< Exists while pg_rewind runs.
    bool m_isRunning = false;
    bool m_isCancelled = false;
    ToolRun m_tool;
    QTimer m_retryTimer;
    CopyFetch m_fetch;
};

} // namespace clustd::drivers
