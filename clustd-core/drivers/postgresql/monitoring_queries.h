#pragma once

#include "drivers/postgresql/query.h"

#include <QByteArray>
#include <QList>
#include <QMap>

#include <chrono>

/// The queries about a server's settings, health and replication slots.
namespace clustd::drivers::queries {

struct PendingRestart
{
    QString version; ///< The version of the running server.
    QString settings; ///< The settings that a restart would change, separated by commas.
    /// The restart would lower a setting that a replica must have at least as large as its primary.
    bool lowersReplicaMinimum = false;
    /// For how long the oldest replica has been connected; nothing if there is no replica.
    std::optional<std::chrono::seconds> oldestReplicaAge;
};
[[nodiscard]] Query<PendingRestart> pendingRestart();

struct PrimaryHealth
{
    QString failingArchiver; ///< The command or library; empty if archiving works or is off.
    qint64 checksumFailures = 0;
    /// Where synchronous_commit is weakened for sessions: "all roles" or "database NAME". A value
    /// that one role or one session chooses is not listed.
    QStringList weakCommitScopes;
    QString weakCommitFile; ///< The configuration file that weakens it; empty if none does.
};
[[nodiscard]] Query<PrimaryHealth> primaryHealth();

/// One description for each database whose indexes were built with another version of their
/// collation than this machine has. Needs PostgreSQL 15 or later.
[[nodiscard]] Query<QStringList> collationMismatches();

/// The content of postgresql.auto.conf.
[[nodiscard]] Query<QByteArray> autoConf();

/// The configuration that clients and archives rely on after a failover.
struct ComparedSettings
{
    QMap<QString, QString> values; ///< Omits settings that wait for a restart or are disabled.
    QStringList accessRules; ///< The lines of pg_hba.conf without options, which may be passwords.
};
[[nodiscard]] Query<ComparedSettings> comparedSettings();

struct Slot
{
    QString name;
    bool isPhysical = false;
    QString restartLsn; ///< "0/3000060"; empty if the slot retains no WAL.
    bool isLost = false; ///< The server has removed WAL that the slot needs.
};
/// The permanent replication slots that belong neither to clustd nor to PostgreSQL itself.
[[nodiscard]] Query<QList<Slot>> foreignSlots();
/// The foreign slots that have no reader and either retain more WAL than the server would keep
/// anyway, or are logical slots on a replica that PostgreSQL does not synchronize.
[[nodiscard]] Query<QList<Slot>> unusedSlots();
/// Creates the physical slot @p name if it is missing, and returns the names of the failover slots.
[[nodiscard]] Query<QStringList> createSlotAndListFailoverSlots(const QString &name);

struct StandbySlotsChange
{
    bool isNeeded = false;
    QString names; ///< Slot names separated by commas, safe in SQL. Empty resets the setting.
};
/// How synchronized_standby_slots must change to name the streaming replicas. A value that the user
/// has set needs no change.
[[nodiscard]] Query<StandbySlotsChange> standbySlotsChange();

} // namespace clustd::drivers::queries
