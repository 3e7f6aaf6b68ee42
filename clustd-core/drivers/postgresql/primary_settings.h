#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/monitoring_queries.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/server_config.h"

#include <QObject>

namespace clustd::drivers {

/// What a replica takes over of the changes that ALTER SYSTEM has made on its primary: all but
/// clustd's own settings, and those that belong to one machine or to replicas.
/// @param before, now the primary's postgresql.auto.conf
/// @param own that of the replica
[[nodiscard]] DataFolder::Own autoConfChangesToApply(
    const ServerConfig &before, const ServerConfig &now, const ServerConfig &own);

/// Keeps a replica fit to take the place of its primary. What ALTER SYSTEM changes there is changed
/// here too; where the two differ otherwise in what clients and archives rest on, pg_hba.conf above
/// all, there is an alarm.
///
/// Thread: the chain's. Owner: the driver. Errors: what is not answered is asked at the next look.
class PrimarySettings : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here; it and @p folder outlive this
    PrimarySettings(PsqlSession &server, const DataFolder &folder, const ProcessScope &scope,
        QString driver, QObject *parent);

    /// @param master the machine of the primary, @p primary a session with it
    void look(const QString &master, PsqlSession &primary);
    /// The data here, with their settings, have just come from @p master.
    void noteCopied(const QString &master);
    void end();

Q_SIGNALS:
    /// As in Driver::alarmed().
    void alarmed(const QString &code, const QString &what);

private:
    void applyAutoConfChanges(const QString &master, const QByteArray &file);
    void compare(const queries::ComparedSettings &theirs, const queries::ComparedSettings &own);
    void reportDifferences(const QString &what);

    PsqlSession &m_server;
    const DataFolder &m_folder;
    const QString m_driver;
    /// A master's name in one line, then its postgresql.auto.conf as it was seen last
    const DriverNote m_lastSeenAutoConf;
    QStringList m_loadedAccessRules; ///< Of pg_hba.conf here, when the server last had to read it
    QString m_reportedDifferences;
};

} // namespace clustd::drivers
