#pragma once

#include "drivers/postgresql/psql_session.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QMap>
#include <QObject>
#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// What will stop a database, or what voids its promises, while there is still time: a disk that is
/// nearly full, an archive that fails, settings by which commits wait for nobody, and what waits
/// for a restart.
///
/// Thread: the chain's. Owner: the driver.
class ServerWatch : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here
    /// @param program prints the version of the server that is installed
    ServerWatch(PsqlSession &server, std::function<ChildSpec()> program, QString dataFolder,
        bool isSynchronous, QObject *parent);

    /// The server is up. Harmless if it was.
    void begin(bool isPrimary);
    void end();
    /// Somebody has taken away the rule by which commits wait.
    void noteRuleRestored();

Q_SIGNALS:
    /// An alarm of the server, as in Driver::alarmed().
    void alarmed(const QString &code, const QString &what);
    /// A replica is to be restarted, which harms nobody.
    void restartWanted(const QString &why);

private:
    void look();
    void lookAtDisks();
    void lookAtVersion(const QString &running, const QString &settings);
    void lookAtRestart(const QStringList &waiting);
    void lookAtArchive(const QString &failing);
    void lookAtCommits(const QStringList &where);
    void tell(const QString &code, const QString &what);

    PsqlSession &m_server;
    const std::function<ChildSpec()> m_program;
    const QString m_dataFolder;
    const bool m_isSynchronous;
    bool m_isPrimary = false;
    Instant m_archivedAt{}; ///< When the archive last did not fail
    std::optional<Instant> m_ruleRestoredAt;
    QString m_waiting; ///< For a restart, at the last look
    QMap<QString, QString> m_told; ///< By code
    ToolRun m_version;
    QTimer m_timer;
};

} // namespace clustd::drivers
