#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/copy_places.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/repair_trouble.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QObject>
#include <QStringList>
#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

class CopyMemory;

/// Fetches a copy of the master's database, and sets it in the place of what lies here. Where the
/// disks have room for both, the old copy stays usable until then.
///
/// Thread: the chain's. Owner: CopyRepair.
/// Errors: troubled(), and it tries again, for as long as nobody cancels it.
class CopyFetch : public QObject
{
    Q_OBJECT
public:
    /// How a tool of PostgreSQL is run here, by its arguments.
    using ToolSpec = std::function<ChildSpec(const QStringList &argv)>;

    /// What lies here before.
    enum class ExistingData {
        Behind, ///< Of the master's data, or nothing: it is deleted
        Diverged, ///< With writes that count for nothing: kept where that is possible
        OtherDatabase ///< A database that is in use: kept, or nothing is done
    };

    /// @param master a session with its server; it and @p memory outlive this
    CopyFetch(PostgresqlSettings settings, CopyMemory &memory, PsqlSession &master, ToolSpec spec,
        const ProcessScope &scope, QString driver, QObject *parent);

    struct Source
    {
        QString host; ///< Of the master
        QString connection; ///< To it, without a database

        /// Without keepalives, a tool waits for hours on a master that has lost power. The user's
        /// own settings come later and win.
        [[nodiscard]] QString withKeepalives() const
        {
            return QStringLiteral("connect_timeout=10 keepalives_idle=10 keepalives_interval=5 "
                                  "keepalives_count=4 tcp_user_timeout=30000 ")
                + connection;
        }
    };
    void start(const Source &source, ExistingData existingData);
    /// Another master: what is under way goes on, and the next try is made there.
    void setSource(const Source &source) { m_source = source; }
    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// ended(false) follows as soon as its tool is gone.
    void cancel();
    /// Nothing: none is under way, or it is not known yet.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const { return m_progress; }

    /// The copy follows the master, so it was of use.
    void markStreaming();

    /// Deletes in the background what is left of former copies.
    void removeLeftovers();
    /// Goes on with that another time.
    void cancelCleanup() { m_cleanupProcess.cancel(); }

Q_SIGNALS:
    void ended(bool isFetched);
    void progressChanged();
    void troubleOccurred(const clustd::drivers::RepairTrouble &trouble);

private:
    void planDirectories();
    void makeRoom();
    void reportDiskTooSmall();
    void runBackup();
    void detectChecksumFailure();
    void installBackup();
    [[nodiscard]] bool removeOrKeepOldData(bool hasRoom);
    void removePaths(const QStringList &paths, const std::function<void()> &then);
    void pollProgress();
    void setProgress(const std::optional<control::CopyRow> &progress);
    void runTool(const QStringList &argv, const QString &what, const std::function<void()> &then,
        const QList<QByteArray> &environment = {}, bool isPgBasebackup = false);
    void reportAndRetry(const RepairTrouble &trouble);
    void retryAfterError(const Error &error);
    void end(bool isFetched);
    [[nodiscard]] bool usesCopyCommand() const;

    const PostgresqlSettings m_settings;
    CopyMemory &m_memory;
    PsqlSession &m_masterSession;
    const ToolSpec m_toolSpec;
    const QString m_applicationName; ///< By which its server shows this copy
    const QString m_driverName;
    Source m_source;
    ExistingData m_existingData = ExistingData::Behind;
    std::optional<CopyPlaces> m_places;
    bool m_isRunning = false;
    bool m_isCancelled = false;
    bool m_isMasterDamaged = false;
    bool m_isOldDataCleared = false; ///< The old copy had to go first
    QString m_keptDataPath; ///< Where it is now; empty: nowhere
    bool m_isLastBackupUnproven = false; ///< The last copy has not followed the master yet
    quint64 m_consecutiveFailures = 0; ///< Of copies, in a row
    ToolRun m_tool;
    ToolRun m_cleanupProcess;
    QTimer m_retryTimer;
    QTimer m_progressTimer;
    Instant m_copyingSince{};
    std::optional<control::CopyRow> m_progress;
};

} // namespace clustd::drivers
