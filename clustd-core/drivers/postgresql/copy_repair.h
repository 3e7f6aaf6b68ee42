#pragma once

#include "drivers/postgresql/copy_fetch.h"
#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/saved_wal.h"

namespace clustd::drivers {

/// Brings back a copy whose server is down: pg_rewind takes back what only this machine has; where
/// that is not enough, the data are fetched anew.
///
/// Thread: the chain's. Owner: the driver.
/// Errors: troubled(), and it tries again, for as long as nobody cancels it.
class CopyRepair : public QObject
{
    Q_OBJECT
public:
    /// @param master a session with the master's server; it and the others outlive this
    CopyRepair(const PostgresqlSettings &settings, const DataFolder &folder, CopyMemory &memory,
        PsqlSession &master, const CopyFetch::ToolSpec &spec, const ProcessScope &scope,
        const QString &driver, QObject *parent);

    using Source = CopyFetch::Source;
    /// @param parting from where on the copy has writes that the master does not have
    void rewind(const Source &source, quint64 divergence);
    void fetch(const Source &source, CopyFetch::ExistingData existingData);
    /// Another master, while this is at work. What has begun to change the copy goes on.
    void setSource(const Source &source);

    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// ended(false) follows as soon as its tool is gone.
    void cancel();
    /// See CopyFetch.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const
    {
        return m_fetch.progress();
    }
    void markStreaming() { m_fetch.markStreaming(); }
    void removeLeftovers() { m_fetch.removeLeftovers(); }
    void cancelCleanup() { m_fetch.cancelCleanup(); }

Q_SIGNALS:
    /// @param isMended the copy has the master's history now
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
    std::optional<SavedWal> m_savedWal; ///< While it is rewound
    bool m_isRunning = false;
    bool m_isCancelled = false;
    ToolRun m_tool;
    QTimer m_retryTimer;
    CopyFetch m_fetch;
};

} // namespace clustd::drivers
