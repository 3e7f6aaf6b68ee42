#pragma once

#include "drivers/postgresql/copy_places.h"
#include "drivers/postgresql/query.h"
#include "drivers/postgresql/write_history.h"

#include <QList>
#include <QMap>

/// The SQL queries with which clustd checks, promotes and repairs PostgreSQL servers. WAL positions
/// are numbers of bytes since 0/0.
namespace clustd::drivers::queries {

struct Progress
{
    bool isReplica = false;
    bool isStreaming = false;
    /// The end of the WAL that a replica has received, or that a primary has flushed.
    qint64 received = 0;
    qint64 replayed = 0;
    /// The end of the primary's WAL, as last reported over the replication connection; 0 if
    /// unknown.
    qint64 primaryEnd = 0;
    bool isReplayPaused = false;
    bool isReplayBlocked = false; ///< A query holds up the replay.
    bool isReplayDelayed = false; ///< recovery_min_apply_delay is set.
};
[[nodiscard]] Query<Progress> progress();

struct LocalPosition
{
    bool isReplica = false;
    /// The end of the WAL that a replica has received. It is 0 on a primary, and on a replica that
    /// has received nothing since it started.
    quint64 received = 0;
    /// The end of the WAL that a replica has replayed, or that a primary has flushed.
    quint64 replayed = 0;
    WriteHistory history;
    bool isReplayPaused = false;
};
[[nodiscard]] Query<LocalPosition> localPosition();

/// The state of the master's server, as a replica reads it.
struct MasterState
{
    WriteHistory history;
    bool isPromoted = false;
    QString systemIdentifier;
    /// The WAL position that the master has flushed; 0 until its server is promoted.
    quint64 flushed = 0;
};
[[nodiscard]] Query<MasterState> masterState();

/// The start of a tenure: the WAL position at which the new master's writes begin, and the history
/// of which masters wrote the earlier WAL.
struct TenureStart
{
    quint64 position = 0;
    WriteHistory history;
};
[[nodiscard]] Query<TenureStart> tenureStart();

struct Standbys
{
    struct Standby
    {
        quint64 flushed = 0;
        /// The standby's application_name.
        QString name;
    };
    /// The WAL position that the primary itself has flushed.
    quint64 flushed = 0;
    QString synchronousNames; ///< The value of synchronous_standby_names that is in force.
    QList<Standby> streaming;
};
[[nodiscard]] Query<Standbys> standbys();

/// The result of inspecting a data directory that clustd has never managed.
struct Survey
{
    bool hasUserData = false;
    WriteHistory history;
};
/// Checks whether a stopped database contains user data, and reads its stored write history. The
/// SQL is run with `postgres --single` instead of psql, and the parser expects that program's
/// output.
[[nodiscard]] Query<Survey> survey();

/// Lists the primary's tablespaces with their sizes. The sizes are 0 if the role `clustd` may not
/// read them, which is the case if the master runs an older clustd release.
[[nodiscard]] Query<BaseBackupDirectories::PrimaryLayout> tablespaces();

struct BackupProgress
{
    bool isRunning = false;
    qint64 streamedBytes = 0;
    /// The total size of the base backup; 0 until the server has estimated it.
    qint64 totalBytes = 0;
};
[[nodiscard]] Query<BackupProgress> backupProgress(const QString &applicationName);

/// Runs a checkpoint, and returns the flushed WAL position after that checkpoint.
[[nodiscard]] Query<quint64> checkpoint();
/// Returns a hash of the database role `clustd`, used to detect changes to that role. The hash
/// covers the role's attributes, its privileges, and the write history stored in its settings.
[[nodiscard]] Query<QString> roleDigest();

[[nodiscard]] Query<bool> isInRecovery();
/// Whether the server is promoted and has had a checkpoint since. Before that checkpoint, pg_rewind
/// would read the previous timeline.
[[nodiscard]] Query<bool> isReadyForRewind();
/// Whether the server's pg_wal directory contains a given WAL file.
/// @param nameEnd a whole WAL file name, or its last 16 digits to accept any timeline
[[nodiscard]] Query<bool> hasWalFile(const QString &nameEnd);
[[nodiscard]] Query<bool> hasSettings(const QMap<QString, QString> &values);
[[nodiscard]] Query<bool> hasSettingBelow(const QMap<QString, int> &minimums);
/// Whether every replica is streaming from the primary.
/// @param machines the names of the replicas' machines and of the primary's machine
[[nodiscard]] Query<bool> areAllStreaming(const QStringList &machines);
/// Terminates the queries that block WAL replay, and resumes a paused replay. Both steps are
/// skipped if the replica is streaming from @p host. Returns whether replay is still blocked.
[[nodiscard]] Query<bool> unblockReplay(const QString &host);

} // namespace clustd::drivers::queries
