#include "drivers/postgresql/replica_repair.h"

#include "drivers/postgresql/database_entries.h"
#include "drivers/postgresql/persistent_replication_state.h"
#include "drivers/postgresql/replication_queries.h"
#include "drivers/postgresql/server_config.h"
#include "drivers/postgresql/wal_end.h"
#include "util/log_categories.h"

#include <QFileInfo>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kCheckpointPollInterval = 50ms;
constexpr std::chrono::milliseconds kRewindRetryDelay = 1s;
/// The master may have millions of files to list.
constexpr Duration kSourceFilesTimeout = 10min;

} // namespace

ReplicaRepair::ReplicaRepair(const PostgresqlSettings &settings, const DataDirectory &dataDirectory,
    PersistentReplicationState &persistentState, SqlSession &master,
    const BaseBackupJob::ChildSpecFactory &spec, const ProcessScope &scope, const QString &driver,
    QObject *parent)
    : QObject(parent)
    , m_settings(settings)
    , m_dataDirectory(dataDirectory)
    , m_persistentState(persistentState)
    , m_sessionToMaster(master)
    , m_childSpecFactory(spec)
    , m_driverName(driver)
    , m_logKeeper(settings, persistentState, scope, driver)
    , m_rewindRunner(driver, this)
    , m_retryTimer(this)
    , m_baseBackup(settings, persistentState, master, spec, scope, driver, this)
{
    m_retryTimer.setSingleShot(true);
    connect(&m_rewindRunner, &RewindRun::progressChanged, this, &ReplicaRepair::progressChanged);
    connect(&m_baseBackup, &BaseBackupJob::ended, this, &ReplicaRepair::finish);
    connect(&m_baseBackup, &BaseBackupJob::progressChanged, this, &ReplicaRepair::progressChanged);
    connect(&m_baseBackup, &BaseBackupJob::problemOccurred, this, &ReplicaRepair::problemOccurred);
}

void ReplicaRepair::markRepairStarted(const MasterEndpoint &source)
{
    m_masterEndpoint = source;
    m_isRunning = true;
    m_isCancelled = false;
}

void ReplicaRepair::cancel()
{
    m_isCancelled = true;
    if (m_baseBackup.isRunning())
        m_baseBackup.cancel();
    else if (m_rewindRunner.isRunning())
        m_rewindRunner.cancel();
    else
        finish(false);
}

void ReplicaRepair::finish(bool isRepaired)
{
    m_retryTimer.stop();
    if (!std::exchange(m_isRunning, false))
        return;
    m_logKeeper.restore();
    Q_EMIT ended(isRepaired);
}

void ReplicaRepair::retryAfter(std::chrono::milliseconds after, const std::function<void()> &what)
{
    m_retryTimer.disconnect(this);
    connect(&m_retryTimer, &QTimer::timeout, this, what);
    m_retryTimer.start(after);
}

void ReplicaRepair::startRewind(const MasterEndpoint &source, quint64 divergence)
{
    markRepairStarted(source);
    m_hasBegunAsRewind = true;
    awaitMasterCheckpoint(divergence);
}

void ReplicaRepair::startBaseBackup(
    const MasterEndpoint &source, BaseBackupJob::LocalDataState existingData)
{
    markRepairStarted(source);
    m_hasBegunAsRewind = false;
    m_baseBackup.start(source, existingData);
}

void ReplicaRepair::setMasterEndpoint(const MasterEndpoint &source)
{
    m_masterEndpoint = source;
    m_baseBackup.setMasterEndpoint(source);
    // Cancel a rewind, or the base backup in its place, if it has not changed the data yet. The
    // divergence point and the check for lost commits (D11) hold only for the previous master.
    if (m_hasBegunAsRewind && !m_persistentState.isDataUnusable())
        cancel();
}

void ReplicaRepair::awaitMasterCheckpoint(quint64 divergence)
{
    m_sessionToMaster.runQuery(
        queries::isReadyAsRewindSource(), 5s, [this, divergence](const Result<bool> &isReady) {
            if (!m_isRunning || m_isCancelled)
                return;
            if (isReady && *isReady)
                planRewind(divergence);
            else
                retryAfter(kCheckpointPollInterval,
                    [this, divergence] { awaitMasterCheckpoint(divergence); });
        });
}

/// The server has just been shut down. If that has failed, pg_rewind must not run a crash recovery,
/// which would use the data directory that postgresql.conf names.
ChildSpec ReplicaRepair::rewindCommand() const
{
    return m_childSpecFactory(
        {m_settings.binDirectory + u"/pg_rewind"_s, u"-D"_s, m_dataDirectory.path(),
            u"--source-server"_s, m_masterEndpoint.conninfoWithKeepalives() + u" dbname=postgres"_s,
            u"--no-ensure-shutdown"_s});
}

/// Runs pg_rewind with --dry-run, and starts the real run only if it would rewind far enough.
/// pg_rewind can stop too early if two machines were promoted independently and chose the same
/// timeline number, because it mistakes the two timelines for one.
/// @param divergence the WAL position at which the replica diverged, according to clustd's own
/// records. pg_rewind must go back at least to this position.
void ReplicaRepair::planRewind(quint64 divergence)
{
    // Even the dry run fails if the log directory is a symbolic link.
    if (const Result<void> moved = m_logKeeper.setAside(); !moved)
        return fallBackToBaseBackup(
            u"it would delete the server's log, and "_s + moved.error().what);
    m_rewindRunner.start(
        rewindCommand(), RewindRun::Mode::Plan, [this, divergence](const Result<RewindPlan> &plan) {
            if (m_isCancelled) {
                finish(false);
            } else if (plan && plan->divergenceLsn > 0 && plan->divergenceLsn <= divergence) {
                // After the rewind, the replica needs the master's WAL from the divergence point
                // on. Check that the master still has the segment that contains that point, unless
                // a restore_command can fetch it.
                const quint64 size = m_dataDirectory.walSegmentSize();
                const WalFile next{0, size > 0 ? plan->divergenceLsn / size * size : 0, size};
                const auto choose = [this, plan] { chooseRewindOrBaseBackup(*plan); };
                if (size == 0 || hasRestoreCommand())
                    choose();
                else
                    takeBaseBackupIfMasterLacksWal(next.name().right(16), choose);
            } else if (plan) {
                fallBackToBaseBackup(u"it would not go back to the divergence point"_s);
            } else if (plan.error().what.contains("connection to server"_L1)) {
                // pg_rewind could not connect to the master. Retry the rewind, because a base
                // backup may have to copy terabytes.
                Q_EMIT problemOccurred({plan.error().what + u"; clustd tries again"_s});
                retryAfter(kRewindRetryDelay, [this, divergence] { planRewind(divergence); });
            } else {
                fallBackToBaseBackup(plan.error().what);
            }
        });
}

/// pg_rewind fetches all the WAL that the master retains, which can far exceed the database.
void ReplicaRepair::chooseRewindOrBaseBackup(const RewindPlan &plan)
{
    m_sessionToMaster.runQuery(queries::sourceFiles(), kSourceFilesTimeout,
        [this, plan](const Result<queries::SourceFiles> &source) {
            if (!m_isRunning || m_isCancelled)
                return;
            // A file that the master cannot read would stop the rewind after it has changed the
            // data.
            if (!source && source.error().what.startsWith("ERROR:"_L1))
                return fallBackToBaseBackup(source.error().what);
            if (!source) {
                Q_EMIT problemOccurred({source.error().what + u"; clustd tries again"_s});
                return retryAfter(
                    kRewindRetryDelay, [this, plan] { chooseRewindOrBaseBackup(plan); });
            }
            const qint64 backupBytes
                = source->baseBackupBytes + qint64(m_dataDirectory.walSegmentSize());
            if (plan.bytesToFetch > backupBytes)
                takeBaseBackupInPlaceOfRewind(
                    u"fetch %1 MB instead of %2 MB"_s.arg(plan.bytesToFetch >> 20)
                        .arg(backupBytes >> 20));
            else if (const QString entry
                     = findEntryEndangeredByRewind(m_dataDirectory, source->otherPaths);
                     !entry.isEmpty())
                takeBaseBackupInPlaceOfRewind(u"delete "_s + entry);
            else
                runRewind();
        });
}

/// Like a rewind, this base backup leaves no copy of the old data on the disk.
void ReplicaRepair::takeBaseBackupInPlaceOfRewind(const QString &reason)
{
    qCInfo(lcDrivers).noquote() << u"%1: pg_rewind would %2 -> take a base backup"_s.arg(
        m_driverName, reason);
    Q_EMIT problemOccurred(
        {u"this replica has diverged, and takes a base backup because pg_rewind would "_s
            + reason});
    m_baseBackup.start(m_masterEndpoint, BaseBackupJob::LocalDataState::MissingOrBehind);
}

void ReplicaRepair::runRewind()
{
    Result<void> marked = m_logKeeper.recordRewindStart();
    if (marked)
        marked = m_persistentState.markDataUnusable();
    if (!marked) {
        Q_EMIT problemOccurred(RepairProblem::fromError(marked.error()));
        retryAfter(kRewindRetryDelay, [this] { runRewind(); });
        return;
    }
    m_rewindRunner.start(
        rewindCommand(), RewindRun::Mode::Rewind, [this](const Result<RewindPlan> &done) {
            m_logKeeper.restore();
            if (m_isCancelled)
                finish(false);
            else if (done)
                checkWalAvailableAfterRewind();
            else
                fallBackToBaseBackup(done.error().text());
        });
}

/// Checks that the first WAL file that the rewound server must replay is available, and takes a
/// base backup if it is not. Replay starts at the last checkpoint before the divergence point.
/// Without that file, the server would wait forever.
void ReplicaRepair::checkWalAvailableAfterRewind()
{
    const auto start = [this] {
        m_persistentState.markDataUsable();
        finish(true);
    };
    const QString first = m_dataDirectory.backupStartWalFile();
    if (first.isEmpty() || hasRestoreCommand()
        || QFileInfo::exists(m_dataDirectory.path() + u"/pg_wal/"_s + first))
        start();
    else
        takeBaseBackupIfMasterLacksWal(first, start);
}

bool ReplicaRepair::hasRestoreCommand() const
{
    return !ServerConfig(m_settings.postgresqlConfPath(), m_settings.ownerAccount)
                .value(u"restore_command"_s)
                .isEmpty();
}

void ReplicaRepair::takeBaseBackupIfMasterLacksWal(
    const QString &nameEnd, const std::function<void()> &then)
{
    m_sessionToMaster.runQuery(
        queries::hasWalFile(nameEnd), 5s, [=, this](const Result<bool> &hasWal) {
            if (!m_isRunning || m_isCancelled)
                return;
            if (!hasWal)
                retryAfter(kRewindRetryDelay,
                    [=, this] { takeBaseBackupIfMasterLacksWal(nameEnd, then); });
            else if (*hasWal)
                then();
            else
                fallBackToBaseBackup(u"the master no longer has the required WAL"_s);
        });
}

void ReplicaRepair::fallBackToBaseBackup(const QString &reason)
{
    qCWarning(lcDrivers).noquote()
        << u"%1: pg_rewind cannot repair the replica (%2) -> take a base backup"_s.arg(
               m_driverName, reason);
    m_baseBackup.start(m_masterEndpoint, BaseBackupJob::LocalDataState::Diverged);
}

} // namespace clustd::drivers
