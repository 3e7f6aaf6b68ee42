#pragma once

#include "drivers/postgresql/monitoring_queries.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QMap>
#include <QObject>
#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

struct DiskSpace
{
    QString mountPoint;
    qint64 availableBytes = 0;
    qint64 totalBytes = 0; ///< Not positive if the disk cannot be read.
};
[[nodiscard]] DiskSpace diskSpaceOf(const QString &directory);

/// What will stop a database, or what voids its promises, while there is still time: a disk that is
/// nearly full, an archive that fails, settings by which commits wait for nobody, damaged pages,
/// another sort order, and what waits for a restart.
///
/// Thread: the chain's. Owner: the driver.
class ServerWatch : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here
    /// @param program prints the version of the server that is installed
    ServerWatch(PsqlSession &server, std::function<ChildSpec()> versionCommand,
        const PostgresqlSettings &settings, QObject *parent,
        std::function<DiskSpace(const QString &directory)> spaceOf = diskSpaceOf);

    /// The server is up. Harmless if it was.
    void begin(bool isPrimary);
    void end();
    void setSynchronous(bool isSynchronous) { m_isSynchronous = isSynchronous; }
    /// Somebody has taken away the rule by which commits wait.
    void noteRuleRestored();
    /// This machine sorts text otherwise than the indexes are sorted.
    [[nodiscard]] bool sortsOtherwise() const
    {
        return m_reportedAlarms.contains(QStringLiteral("collation-differs"));
    }

Q_SIGNALS:
    /// An alarm of the server, as in Driver::alarmed().
    void alarmed(const QString &code, const QString &what);
    /// It is time for whatever else is looked at now and then.
    void looking();
    /// A replica is to be restarted, which harms nobody.
    void restartWanted(const QString &why);

private:
    void poll();
    void checkDiskSpace();
    void checkVersion(const queries::PendingRestart &pending);
    void checkPendingRestart(const QStringList &waiting);
    void checkCollations();
    [[nodiscard]] QString restartRemedy() const;
    void checkArchiving(const QString &failing);
    void checkCommitSafety(const queries::PrimaryHealth &health);
    void reportAlarm(const QString &code, const QString &what);

    PsqlSession &m_server;
    const std::function<ChildSpec()> m_versionCommand;
    const std::function<DiskSpace(const QString &)> m_spaceOf;
    const QString m_dataFolder;
    const std::optional<Account> m_owner;
    bool m_isSynchronous = false;
    bool m_isPrimary = false;
    Instant m_archivedAt{}; ///< When the archive last did not fail
    std::optional<Instant> m_standbyNamesRestoredAt;
    QString m_restartReasons; ///< For a restart, at the last look
    Instant m_restartPendingSince{};
    bool m_lowersReplicaMinimum = false; ///< Among that is a setting that no replica may lower first
    std::optional<Duration> m_oldestReplicaAge; ///< For so long it has been connected
    QMap<QString, QString> m_reportedAlarms; ///< By code
    ToolRun m_versionRun;
    QTimer m_timer;
    QTimer m_diskTimer; ///< It also runs while the server is down, perhaps for a full disk.
};

} // namespace clustd::drivers
