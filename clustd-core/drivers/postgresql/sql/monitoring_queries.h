#pragma once

#include "drivers/postgresql/sql/query.h"

#include <QByteArray>
#include <QList>
#include <QMap>

#include <chrono>

/// The queries about a server's settings, health and replication slots.
namespace clustd::drivers::queries {

struct PendingRestartInfo
{
    QString runningVersion; ///< The version of the running server.
    QString changedSettingNames; ///< The settings that a restart would change, separated by commas.
    /// True if the restart would lower a setting such as max_connections. PostgreSQL requires such
    /// a setting to be at least as large on a replica as on its primary.
    bool wouldLowerHotStandbyLimit = false;
    /// The age of the oldest connection from a replica; empty if no replica is connected.
    std::optional<std::chrono::seconds> oldestReplicaConnectionAge;
};
[[nodiscard]] Query<PendingRestartInfo> pendingRestartInfo();

struct PrimaryHealth
{
    /// Empty if archiving works or is off. It never quotes the command, which may hold a password.
    QString archivingProblem;
    qint64 checksumFailures = 0;
    /// Describes the connections of other roles than `clustd` whose acknowledgements the server
    /// counts, as in "cm-2 (role site2, from 10.1.0.5)"; empty if there is none.
    QString foreignStandbys;
    /// Lists where synchronous_commit is set to a level weaker than `on`: "database NAME" for ALTER
    /// DATABASE, and "all roles" for ALTER ROLE ALL. A value for a single role or session is not
    /// listed.
    QStringList scopesWithWeakSyncCommit;
    /// The configuration file that sets synchronous_commit to a level weaker than `on`; empty if no
    /// file does.
    QString configFileWeakeningSyncCommit;
};
[[nodiscard]] Query<PrimaryHealth> primaryHealth();

/// Lists the databases whose indexes were built with a different collation version than the one
/// installed on this machine. Needs PostgreSQL 15 or later.
[[nodiscard]] Query<QStringList> databasesWithCollationMismatch();

/// The content of postgresql.auto.conf.
[[nodiscard]] Query<QByteArray> autoConfText();

/// The settings and access rules that are compared between a replica and its primary. Clients and
/// WAL archiving rely on them being the same after a failover.
struct FailoverRelevantSettings
{
    /// The value of each setting, by name. A setting is omitted if it has a change that needs a
    /// restart. archive_command is omitted while archiving is off.
    QMap<QString, QString> valuesByName;
    /// The rules in pg_hba.conf. Their authentication options are omitted, because those may
    /// contain passwords.
    QStringList hbaRules;
};
[[nodiscard]] Query<FailoverRelevantSettings> failoverRelevantSettings();

struct ReplicationSlot
{
    QString name;
    bool isPhysical = false;
    /// The slot's restart_lsn, such as "0/3000060"; empty if the slot retains no WAL.
    QString restartLsn;
    bool hasLostWal = false; ///< The server has invalidated the slot.
    bool hasTimedOut = false; ///< The cause was idle_replication_slot_timeout (PostgreSQL 18).
};
/// The permanent replication slots that belong neither to clustd nor to PostgreSQL itself.
[[nodiscard]] Query<QList<ReplicationSlot>> thirdPartySlots();
/// The logical ones among them that lack the failover option of PostgreSQL 17.
[[nodiscard]] Query<QList<ReplicationSlot>> logicalSlotsWithoutFailover();
/// Lists the inactive third-party replication slots that need an alarm:
/// - slots whose retained WAL exceeds the larger of wal_keep_size and max_wal_size;
/// - logical slots on a replica.
///
/// On a replica, the query ignores slots that PostgreSQL synchronizes from the primary.
[[nodiscard]] Query<QList<ReplicationSlot>> inactiveThirdPartySlots();
/// Creates the physical slot @p name if it is missing, and returns the names of the failover slots.
[[nodiscard]] Query<QStringList> createSlotAndListFailoverSlots(const QString &name);

} // namespace clustd::drivers::queries
