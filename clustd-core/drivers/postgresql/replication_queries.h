#pragma once

#include "drivers/postgresql/copy_places.h"
#include "drivers/postgresql/query.h"
#include "drivers/postgresql/write_history.h"

#include <QList>
#include <QMap>

/// The queries by which a server is checked, promoted, followed and repaired. WAL positions are
/// numbers of bytes since 0/0.
namespace clustd::drivers::queries {

struct Progress
{
    bool isReplica = false;
    bool isStreaming = false;
    qint64 received = 0; ///< On a primary, the position that it has flushed.
    qint64 replayed = 0;
    qint64 primaryEnd = 0; ///< As the stream last reported it; 0 if it has not.
    bool isReplayPaused = false;
    bool isReplayBlocked = false; ///< A query holds up the replay.
    bool isReplayDelayed = false; ///< recovery_min_apply_delay is set.
};
[[nodiscard]] Query<Progress> progress();

struct LocalPosition
{
    bool isReplica = false;
    quint64 received = 0; ///< 0 on a primary, and if nothing was received since the start.
    quint64 replayed = 0; ///< On a primary, the position that it has flushed.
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
    quint64 flushed = 0; ///< 0 until it is promoted.
};
[[nodiscard]] Query<MasterState> masterState();

/// Where the writes of a new primary begin, and the history before them.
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
        QString name; ///< Its application_name.
    };
    quint64 flushed = 0; ///< The primary's own position.
    QString synchronousNames; ///< The value of synchronous_standby_names that is in force.
    QList<Standby> streaming;
};
[[nodiscard]] Query<Standbys> standbys();

/// The content of a data directory that clustd has never managed.
struct Survey
{
    bool hasUserData = false;
    WriteHistory history;
};
/// This query is the input of `postgres --single`, and parses the output of that program.
[[nodiscard]] Query<Survey> survey();

/// The primary's tablespaces. Their sizes are 0 if a master of an earlier release hides them.
[[nodiscard]] Query<CopyPlaces::PrimaryLayout> tablespaces();

struct BackupProgress
{
    bool isRunning = false;
    qint64 streamedBytes = 0;
    qint64 totalBytes = 0; ///< 0 until the server has estimated it.
};
[[nodiscard]] Query<BackupProgress> backupProgress(const QString &applicationName);

/// Runs a checkpoint, and returns the position that is flushed after it.
[[nodiscard]] Query<quint64> checkpoint();
/// A digest of the role `clustd`, which changes with its attributes, privileges and history.
[[nodiscard]] Query<QString> roleDigest();

[[nodiscard]] Query<bool> isInRecovery();
/// Whether the server is promoted and has had a checkpoint since. Before that checkpoint, pg_rewind
/// would read the previous timeline.
[[nodiscard]] Query<bool> isReadyForRewind();
/// @param nameEnd a whole WAL file name, or its last 16 digits to accept any timeline
[[nodiscard]] Query<bool> hasWalFile(const QString &nameEnd);
[[nodiscard]] Query<bool> hasSettings(const QMap<QString, QString> &values);
[[nodiscard]] Query<bool> hasSettingBelow(const QMap<QString, int> &minimums);
/// Whether all of @p machines but one, the primary itself, are streaming from the primary.
[[nodiscard]] Query<bool> areAllStreaming(const QStringList &machines);
/// Unless the replica streams from @p host, ends the queries that block its replay and resumes a
/// paused replay. Returns whether the replay is still blocked.
[[nodiscard]] Query<bool> unblockReplay(const QString &host);

} // namespace clustd::drivers::queries
