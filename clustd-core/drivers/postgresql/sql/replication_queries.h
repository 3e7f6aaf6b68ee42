#pragma once

#include "drivers/postgresql/files/base_backup_directories.h"
#include "drivers/postgresql/files/write_history.h"
#include "drivers/postgresql/sql/query.h"

#include <QList>
#include <QMap>

/// The SQL queries with which clustd checks, promotes and repairs PostgreSQL servers. WAL positions
/// are numbers of bytes since 0/0.
namespace clustd::drivers::queries {

struct ReplicationProgress
{
    bool isReplica = false;
    bool isStreaming = false;
    /// The end of the WAL that a replica has received, or that a primary has flushed.
    qint64 receivedPosition = 0;
    qint64 replayedPosition = 0;
    /// The end of the primary's WAL, as last reported over the replication connection; 0 if
    /// unknown.
    qint64 primaryWalEnd = 0;
    bool isReplayPaused = false;
    bool isReplayBlocked = false; ///< A query holds up the replay.
    bool hasApplyDelay = false; ///< recovery_min_apply_delay is set.
};
[[nodiscard]] Query<ReplicationProgress> replicationProgress();

struct LocalWalState
{
    bool isReplica = false;
    /// The end of the WAL that a replica has received. It is 0 on a primary, and on a replica that
    /// has received nothing since it started.
    quint64 receivedPosition = 0;
    /// The end of the WAL that a replica has replayed, or that a primary has flushed.
    quint64 replayedPosition = 0;
    WriteHistory writeHistory;
    bool isReplayPaused = false;
};
[[nodiscard]] Query<LocalWalState> localWalState();

/// Returns a point that a replica's replay has passed, normally the last one. It can take as long
/// as a checkpoint.
[[nodiscard]] Query<WalPoint> replayPoint();

/// The state of the master's server, as a replica reads it.
struct MasterServerState
{
    WriteHistory writeHistory;
    bool isPromoted = false;
    QString systemIdentifier;
    /// The WAL position that the master has flushed; 0 until its server is promoted.
    quint64 flushedPosition = 0;
    int majorVersion = 0;
};
[[nodiscard]] Query<MasterServerState> masterServerState();

/// The database's WAL position and write history at the start of a tenure. The new master's writes
/// begin at that position.
struct TenureStartPosition
{
    quint64 walPosition = 0;
    quint32 timeline = 0;
    WriteHistory writeHistory;
};
[[nodiscard]] Query<TenureStartPosition> tenureStartPosition();

struct StreamingStatus
{
    struct Replica
    {
        quint64 flushedPosition = 0;
        /// The standby's application_name.
        QString applicationName;
    };
    /// The WAL position that the primary itself has flushed.
    quint64 primaryFlushedPosition = 0;
    QString synchronousStandbyNames; ///< The value of synchronous_standby_names that is in force.
    QList<Replica> streamingReplicas; ///< Only those with the role `clustd`.
};
[[nodiscard]] Query<StreamingStatus> streamingStatus();

/// The result of inspecting a data directory that clustd has never managed.
struct DatabaseInspection
{
    bool hasUserData = false;
    WriteHistory writeHistory;
};
/// Checks whether a stopped database contains user data, and reads its stored write history. The
/// SQL is run with `postgres --single` instead of psql, and the parser expects that program's
/// output.
[[nodiscard]] Query<DatabaseInspection> inspectStoppedDatabase();

/// Lists the primary's tablespaces with their sizes. The sizes are 0 if the role `clustd` may not
/// read them, which is the case if the master runs an older clustd release.
[[nodiscard]] Query<BaseBackupDirectories::PrimaryLayout> tablespaceLayout();

struct SourceFiles
{
    /// What a base backup would copy. It omits the WAL, temporary files and unlogged tables.
    qint64 baseBackupBytes = 0;
    /// The relative paths of the entries outside PostgreSQL's own subdirectories. A long list is
    /// cut.
    QStringList otherPaths;
};

/// Lists the primary's files as pg_rewind does. It fails if the server cannot open one of them.
[[nodiscard]] Query<SourceFiles> sourceFiles();

struct BackupProgress
{
    bool isRunning = false;
    qint64 streamedBytes = 0;
    /// The total size of the base backup; 0 until the server has estimated it.
    qint64 totalBytes = 0;
};
[[nodiscard]] Query<BackupProgress> backupProgress(const QString &applicationName);

/// Runs a checkpoint, and returns the flushed WAL position after that checkpoint.
[[nodiscard]] Query<quint64> checkpointAndReadPosition();
/// Returns a hash of the database role `clustd`, used to detect changes to that role. The hash
/// covers the role's attributes, its privileges, and the write history stored in its settings.
[[nodiscard]] Query<QString> clustdDatabaseUserDigest();

[[nodiscard]] Query<bool> isInRecovery();
/// Whether a WAL receiver runs. Unlike pg_stat_wal_receiver, this includes one that is connecting.
[[nodiscard]] Query<bool> hasWalReceiver();
/// Whether the server is promoted and has had a checkpoint since. Before that checkpoint, pg_rewind
/// would read the previous timeline.
[[nodiscard]] Query<bool> isReadyAsRewindSource();
/// Whether the server's pg_wal directory contains a given WAL file.
/// @param nameEnd a whole WAL file name, or its last 16 digits to accept any timeline
[[nodiscard]] Query<bool> hasWalFile(const QString &nameEnd);
/// The names and contents of the history files that the server has for these timelines.
[[nodiscard]] Query<QMap<QString, QByteArray>> timelineHistoryFiles(quint32 first, quint32 last);
[[nodiscard]] Query<bool> doSettingsMatch(const QMap<QString, QString> &values);
[[nodiscard]] Query<bool> isAnySettingBelowMinimum(const QMap<QString, int> &minimums);
/// Whether every replica is streaming from the primary, so that one of them may restart. The query
/// takes a second. If two replicas run it at the same time, one of them gets false.
/// @param machines the machines' names, including the primary's. The query therefore expects all
/// but one of them to be streaming.
[[nodiscard]] Query<bool> areAllReplicasStreaming(const QStringList &machines);
/// Terminates the queries that block WAL replay, and resumes a paused replay. A replica must finish
/// its replay before it can follow a new master. Changes nothing if the replica already streams
/// from the master. Returns whether replay is still blocked.
/// @param host the master's address
[[nodiscard]] Query<bool> unblockReplayUnlessStreamingFrom(const QString &host);

} // namespace clustd::drivers::queries
