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
    void rewind(const Source &source, quint64 parting);
    void fetch(const Source &source, CopyFetch::Former former);
    /// Another master, while this is at work. What has begun to change the copy goes on.
    void setSource(const Source &source);

    [[nodiscard]] bool isAtWork() const { return m_isAtWork; }
    /// ended(false) follows as soon as its tool is gone.
    void cancel();
    /// See CopyFetch.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const
    {
        return m_fetch.progress();
    }
    void noteStreaming() { m_fetch.noteStreaming(); }
    void tidy() { m_fetch.tidy(); }
    void stopTidying() { m_fetch.stopTidying(); }

Q_SIGNALS:
    /// @param isMended the copy has the master's history now
    void ended(bool isMended);
    void progressed();
    void troubled(const clustd::drivers::RepairTrouble &trouble);

private:
    void begin(const Source &source);
    void awaitCheckpoint(quint64 parting);
    void tryRewind(quint64 parting);
    void rewindNow(const QStringList &argv, quint64 parting);
    void checkStart();
    [[nodiscard]] bool hasArchive() const;
    /// Calls @p then if the master has the WAL file, and takes a base backup otherwise.
    /// @param nameEnd see queries::hasWalFile()
    void askForWal(const QString &nameEnd, const std::function<void()> &then);
    void fetchInstead(const QString &reason);
    void later(std::chrono::milliseconds after, const std::function<void()> &what);
    void end(bool isMended);

    const PostgresqlSettings m_settings;
    const DataFolder &m_folder;
    CopyMemory &m_memory;
    PsqlSession &m_master;
    const CopyFetch::ToolSpec m_spec;
    const QString m_driver;
    Source m_source;
    std::optional<SavedWal> m_shelter; ///< While it is rewound
    bool m_isAtWork = false;
    bool m_isCancelled = false;
    ToolRun m_tool;
    QTimer m_retry;
    CopyFetch m_fetch;
};

} // namespace clustd::drivers
