#include "drivers/postgresql/replica/replica_repair.h"

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/database_entries.h"
#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/files/wal_end.h"
#include "drivers/postgresql/sql/replication_queries.h"
#include "util/log_categories.h"
#include "util/mount_table.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kCheckpointPollInterval = 50ms;
constexpr std::chrono::milliseconds kRewindRetryDelay = 1s;
/// A rewind that waits for an operator is planned again at this interval.
constexpr std::chrono::milliseconds kBlockedRewindRetryDelay = 10s;
/// The master may have millions of files to list.
constexpr Duration kSourceFilesTimeout = 10min;

/// The wording of libpq differs between versions.
bool reportsConnectionFailure(const QString &error)
{
    return error.contains("connect"_L1) || error.contains("FATAL:"_L1);
}

/// Whether a directory of @p tree is a mount point, or holds the WAL or a tablespace.
bool containsStorage(const QString &dataDirectory, const FileTree &tree)
{
    QStringList paths = BaseBackupDirectories::readTablespacePaths(dataDirectory);
    for (QString &path : paths)
        path = QFileInfo(path).canonicalFilePath();
    paths += findSeparateWalDirectory(dataDirectory);
    return std::ranges::any_of(tree.directories, [&](const QString &directory) {
        const QString path = dataDirectory + u'/' + directory;
        return paths.contains(path) || isMountPoint(QFile::encodeName(path));
    });
}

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
    , m_userFiles(dataDirectory, u".clustd-files"_s)
    , m_rewindRunner(driver, this)
    , m_retryTimer(this)
    , m_baseBackup(settings, persistentState, master, spec, scope, driver, this)
{
    m_retryTimer.setSingleShot(true);
    connect(&m_rewindRunner, &RewindRun::progressChanged, this, &ReplicaRepair::progressChanged);
    connect(&m_baseBackup, &BaseBackupJob::ended, this, &ReplicaRepair::finish);
    connect(&m_baseBackup, &BaseBackupJob::declined, this, [this](const QString &reason) {
        qCWarning(lcDrivers).noquote()
            << u"%1: %2 -> keep the local data, and rewind them"_s.arg(m_driverName, reason);
        m_backupRefusal = reason;
        planRewind();
    });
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
    // A reply that is still on its way must not continue the next repair.
    if (!m_sessionToMaster.isIdle())
        m_sessionToMaster.close(u"the repair has ended"_s);
    restoreFilesSetAside();
    Q_EMIT ended(isRepaired);
}

void ReplicaRepair::restoreFilesSetAside() const
{
    m_logKeeper.restore();
    if (!m_dataDirectory.hasData() || m_persistentState.isDataUnusable())
        return;
    if (const Result<void> moved = m_userFiles.moveBack(); !moved)
        qCWarning(lcDrivers).noquote() << u"%1: %2 -> your files stay in %3"_s.arg(
            m_driverName, moved.error().what, m_userFiles.path());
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
    m_divergenceLsn = divergence;
    m_backupRefusal.clear();
    m_hasPlanFailed = false;
    awaitMasterCheckpoint();
}

void ReplicaRepair::startBaseBackup(
    const MasterEndpoint &source, BaseBackupJob::LocalDataState existingData)
{
    markRepairStarted(source);
    m_hasBegunAsRewind = false;
    m_baseBackup.start(source, existingData, BaseBackupJob::Purpose::Clone);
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

void ReplicaRepair::awaitMasterCheckpoint()
{
    m_sessionToMaster.runQuery(
        queries::isReadyAsRewindSource(), 5s, [this](const Result<bool> &isReady) {
            if (!m_isRunning || m_isCancelled)
                return;
            if (isReady && *isReady)
                planRewind();
            else
                retryAfter(kCheckpointPollInterval, [this] { awaitMasterCheckpoint(); });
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
void ReplicaRepair::planRewind()
{
    // Even the dry run fails if the log directory is a symbolic link.
    if (const Result<void> moved = m_logKeeper.setAside(); !moved)
        return takeBaseBackupInPlaceOfRewind(
            u"delete the server's log (%1)"_s.arg(moved.error().what));
    m_rewindRunner.start(
        rewindCommand(), RewindRun::Mode::Plan, [this](const Result<RewindPlan> &plan) {
            if (m_isCancelled) {
                finish(false);
            } else if (plan && plan->divergenceLsn > 0 && plan->divergenceLsn <= m_divergenceLsn) {
                m_hasPlanFailed = false;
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
            } else if (reportsConnectionFailure(plan.error().what)
                || !std::exchange(m_hasPlanFailed, true)) {
                // The connection may have failed, so one error does not prove that the data cannot
                // be rewound.
                Q_EMIT problemOccurred({plan.error().what + u"; clustd tries again"_s});
                retryAfter(kRewindRetryDelay, [this] { planRewind(); });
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
                return takeBaseBackupInPlaceOfRewind(
                    u"fail on the primary (%1)"_s.arg(source.error().what));
            if (!source) {
                Q_EMIT problemOccurred({source.error().what + u"; clustd tries again"_s});
                return retryAfter(
                    kRewindRetryDelay, [this, plan] { chooseRewindOrBaseBackup(plan); });
            }
            const qint64 backupBytes
                = source->baseBackupBytes + qint64(m_dataDirectory.walSegmentSize());
            if (plan.bytesToFetch > backupBytes && m_backupRefusal.isEmpty())
                takeBaseBackupInPlaceOfRewind(
                    u"fetch %1 MB instead of %2 MB"_s.arg(plan.bytesToFetch >> 20)
                        .arg(backupBytes >> 20));
            else if (const QString entry = setUserFilesAside(source->otherPaths); !entry.isEmpty())
                takeBaseBackupInPlaceOfRewind(u"delete "_s + entry);
            else
                runRewind();
        });
}

/// Moves the user's files that pg_rewind would delete out of the data directory.
/// @return an entry that is still in danger, or an empty string
QString ReplicaRepair::setUserFilesAside(const QStringList &primaryEntries) const
{
    FileTree tree = readFileTree(m_userFiles.resolvedDataPath(),
        classifyEntries(m_dataDirectory.path(), StorageKind::Data, m_dataDirectory.owner())
            .foreign);
    if (containsStorage(m_userFiles.resolvedDataPath(), tree))
        tree = {};
    // pg_rewind needs the certificates that the key `connection` names.
    const auto mustStay = [&](const QString &entry) {
        return primaryEntries.contains(entry) || m_settings.extraConninfo.contains(u'/' + entry);
    };
    for (QStringList *entries : {&tree.directories, &tree.files, &tree.links})
        entries->removeIf(mustStay);
    if (!(tree.directories + tree.files + tree.links).isEmpty()) {
        if (const Result<void> moved = m_userFiles.moveIn(tree); !moved)
            return u"%1/%2 (%3)"_s.arg(m_dataDirectory.path(),
                (tree.files + tree.links + tree.directories).constFirst(), moved.error().what);
    }
    return findEntryEndangeredByRewind(m_dataDirectory, primaryEntries);
}

/// Like a rewind, this base backup leaves no copy of the old data on the disk.
void ReplicaRepair::takeBaseBackupInPlaceOfRewind(const QString &reason)
{
    restoreFilesSetAside();
    if (!m_backupRefusal.isEmpty()) {
        Q_EMIT problemOccurred({u"this replica has diverged, but pg_rewind would %1, and %2"_s.arg(
                                    reason, m_backupRefusal),
            u"move those files out of the database's directories, or run 'clustd rebuild' here to give up the local data"_s});
        return retryAfter(kBlockedRewindRetryDelay, [this] { planRewind(); });
    }
    qCInfo(lcDrivers).noquote() << u"%1: pg_rewind would %2 -> take a base backup"_s.arg(
        m_driverName, reason);
    Q_EMIT problemOccurred(
        {u"this replica has diverged, and takes a base backup because pg_rewind would "_s
            + reason});
    m_baseBackup.start(m_masterEndpoint, BaseBackupJob::LocalDataState::MissingOrBehind,
        BaseBackupJob::Purpose::InPlaceOfRewind);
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
    return !readConfigWithParameters(m_settings).value(u"restore_command"_s).isEmpty();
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
    // The master may have removed the required WAL during the backup that found the damage.
    if (!m_backupRefusal.isEmpty() && m_baseBackup.hasFoundDamage()
        && !m_persistentState.isDataUnusable()) {
        Q_EMIT problemOccurred({u"pg_rewind cannot repair this replica (%1), and %2"_s.arg(
                                    reason, m_backupRefusal),
            u"back up this data directory, which may have intact copies of those pages, then run 'clustd rebuild' here"_s});
        return retryAfter(kBlockedRewindRetryDelay, [this] { planRewind(); });
    }
    qCWarning(lcDrivers).noquote()
        << u"%1: pg_rewind cannot repair the replica (%2) -> take a base backup"_s.arg(
               m_driverName, reason);
    m_baseBackup.start(m_masterEndpoint, BaseBackupJob::LocalDataState::Diverged,
        BaseBackupJob::Purpose::RewindImpossible);
}

} // namespace clustd::drivers
