#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/contract/pending_action.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/sql/monitoring_queries.h"
#include "drivers/postgresql/sql/sql_session.h"

namespace clustd::drivers {

/// Returns the ALTER SYSTEM changes made on the primary that a replica must also apply. Settings
/// that clustd manages, and settings specific to one machine or to replicas, are excluded.
/// @param before the primary's previous postgresql.auto.conf
/// @param now the primary's current postgresql.auto.conf
/// @param local the replica's postgresql.auto.conf
[[nodiscard]] DataDirectory::AutoConfSettings autoConfChangesToApply(
    const ServerConfig &before, const ServerConfig &now, const ServerConfig &local);

/// Keeps a replica's configuration ready for a failover. It copies ALTER SYSTEM changes from the
/// primary. It raises an alarm for other differences that affect clients or archiving, especially
/// in pg_hba.conf.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: a failed query is repeated at the
/// next poll.
class PrimarySettingsSync : public AlarmSource
{
    Q_OBJECT
public:
    /// Both @p server and @p dataDirectory must outlive this object.
    /// @param server a session with the local PostgreSQL server
    PrimarySettingsSync(SqlSession &server, const DataDirectory &dataDirectory,
        const ProcessScope &scope, QString driver, QObject *parent);

    /// Copies the primary's ALTER SYSTEM changes, and compares its other settings with the local
    /// ones.
    /// @param master the name of the primary's machine
    /// @param primary a session with the primary
    void syncFromPrimary(const QString &master, SqlSession &primary);
    /// Saves the local postgresql.auto.conf as the baseline for detecting later ALTER SYSTEM
    /// changes on @p master. Call it right after the local data has been resynced from @p master.
    void recordAutoConfBaseline(const QString &master);
    /// Clears the alarm, and ignores the results of queries that are still running.
    void stop();

private:
    void applyAutoConfChanges(const QString &master, const QByteArray &file);
    void compareWithPrimary(const queries::FailoverRelevantSettings &onPrimary,
        const queries::FailoverRelevantSettings &local);

    SqlSession &m_localSession;
    const DataDirectory &m_dataDirectory;
    const QString m_driverName;
    /// A state file with the master's name on the first line, followed by the master's
    /// postgresql.auto.conf as it was last read.
    const DriverStateFile m_lastReadPrimarySettings;
    PendingAction m_pendingSync;
    /// The ALTER SYSTEM settings that still differed from the primary's after the last poll.
    QStringList m_differingAutoConfNames;
    QStringList m_loadedHbaRules; ///< The rules in the local pg_hba.conf at the last reload.
};

} // namespace clustd::drivers
