#include "drivers/postgresql/replica/base_backup_job.h"

#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/database_entries.h"
#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/files/wal_end.h"
#include "drivers/postgresql/replica/copy_progress.h"
#include "drivers/postgresql/sql/replication_queries.h"
#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"

#include <QFile>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kBackupRetryDelayMin = 1s;
constexpr std::chrono::milliseconds kBackupRetryDelayMax = 1min;
constexpr std::chrono::milliseconds kProgressPollInterval = 2s;
/// The time limit for a base backup. It is long enough for a large database on a slow network.
constexpr Duration kBackupTimeout = 7 * 24h;

/// Whether pg_basebackup reports in @p line that a local disk is full. Errors that it passes on
/// from the primary do not count. They contain a severity and two spaces, as in "ERROR:  ".
bool reportsFullLocalDisk(const QString &line)
{
    return line.startsWith("pg_basebackup:"_L1) && line.contains("No space left on device"_L1)
        && !line.contains(":  "_L1);
}

/// Whether @p line passes on the primary's error about a file that it may not read.
bool reportsUnreadableSource(const QString &line)
{
    return line.contains("ERROR:  could not "_L1) && line.contains("Permission denied"_L1);
}

QStringList removalCommand(const QStringList &paths)
{
    return QStringList{u"rm"_s, u"-rf"_s, u"--one-file-system"_s, u"--"_s} + paths;
}

} // namespace

BaseBackupJob::BaseBackupJob(PostgresqlSettings settings,
    PersistentReplicationState &persistentState, SqlSession &master, ChildSpecFactory spec,
    const ProcessScope &scope, QString driver, QObject *parent)
    : QObject(parent)
    , m_settings(std::move(settings))
    , m_persistentState(persistentState)
    , m_sessionToMaster(master)
    , m_childSpecFactory(std::move(spec))
    , m_applicationName(u"clustd-copy-"_s + scope.node)
    , m_driverName(std::move(driver))
    , m_logKeeper(m_settings, persistentState, scope, m_driverName)
    , m_toolRunner(this)
    , m_oldDataCleanupRunner(this)
    , m_retryTimer(this)
    , m_progressTimer(this)
{
    m_retryTimer.setSingleShot(true);
    connect(&m_retryTimer, &QTimer::timeout, this, &BaseBackupJob::prepareDirectories);
    connect(&m_progressTimer, &QTimer::timeout, this, &BaseBackupJob::pollProgress);
    connect(&m_toolRunner, &ToolRun::outputCollected, this, [this](const QStringList &lines) {
        for (const QString &line : lines)
            qCInfo(lcOutput).noquote() << u"%1: %2"_s.arg(m_driverName, line);
        if (std::ranges::any_of(lines, reportsFullLocalDisk))
            m_hasRunOutOfSpace = true;
    });
}

void BaseBackupJob::start(
    const MasterEndpoint &source, LocalDataState existingData, Purpose purpose)
{
    m_purpose = purpose;
    m_masterEndpoint = source;
    m_localDataState = existingData;
    m_isRunning = true;
    m_isCancelled = false;
    m_hasFoundDamage = false;
    m_hasRunOutOfSpace = false;
    m_retryDelay = {};
    // Count the previous backup as a failure if the replica never streamed WAL after it. For
    // example, the user's `copy` command may have restored a backup that is too old to catch up.
    if (std::exchange(m_isLastBackupUnverified, false))
        ++m_consecutiveFailures;
    prepareDirectories();
}

void BaseBackupJob::setMasterEndpoint(const MasterEndpoint &source)
{
    m_masterEndpoint = source;
    m_retryDelay = {};
    if (m_retryTimer.isActive())
        m_retryTimer.start(kBackupRetryDelayMin);
}

void BaseBackupJob::cancel()
{
    m_isCancelled = true;
    if (m_toolRunner.isRunning())
        m_toolRunner.cancel();
    else
        finish(false);
}

/// Returns whether the job was running.
bool BaseBackupJob::stopRunning()
{
    m_retryTimer.stop();
    m_progressTimer.stop();
    setProgress({});
    return std::exchange(m_isRunning, false);
}

void BaseBackupJob::finish(bool isBackupInstalled)
{
    if (stopRunning())
        Q_EMIT ended(isBackupInstalled);
}

bool BaseBackupJob::mustKeepOldData() const
{
    return m_purpose == Purpose::InPlaceOfRewind && !m_persistentState.isDataUnusable();
}

void BaseBackupJob::decline(const QString &reason)
{
    const auto report = [this, reason] {
        if (stopRunning())
            Q_EMIT declined(reason);
    };
    removePaths(m_directories->stagingAndTrashPaths(), report);
}

void BaseBackupJob::reportProblemAndRetry(const RepairProblem &problem)
{
    m_progressTimer.stop();
    setProgress({});
    Q_EMIT problemOccurred(problem.remedy.isEmpty()
            ? RepairProblem{problem.description + u"; clustd tries again"_s}
            : problem);
    m_retryTimer.start(std::max(m_retryDelay, kBackupRetryDelayMin));
}

void BaseBackupJob::retryAfterError(const Error &error)
{
    reportProblemAndRetry(RepairProblem::fromError(error));
}

bool BaseBackupJob::areDataAbsent() const
{
    return m_persistentState.findAbsence({m_settings.dataDirectory, m_settings.ownerAccount})
        .has_value();
}

bool BaseBackupJob::cancelIfDataHaveReturned()
{
    if (m_localDataState != LocalDataState::Absent || m_persistentState.isDataUnusable()
        || areDataAbsent())
        return false;
    qCInfo(lcDrivers).noquote() << u"%1: the data in %2 are back -> cancel the base backup"_s.arg(
        m_driverName, m_settings.dataDirectory);
    cancel();
    return true;
}

void BaseBackupJob::prepareDirectories()
{
    if (cancelIfDataHaveReturned())
        return;
    if (m_hasFoundDamage && mustKeepOldData())
        return decline(u"the master's data have damaged pages"_s);
    m_isOldDataMovedAway = false;
    if (DataDirectory(m_settings.dataDirectory, m_settings.ownerAccount).isServerRunning()) {
        reportProblemAndRetry(
            {u"a PostgreSQL server is still running in "_s + m_settings.dataDirectory});
        return;
    }
    m_logKeeper.restore();
    m_sessionToMaster.runQuery(queries::tablespaceLayout(), 30s,
        [this](const Result<BaseBackupDirectories::PrimaryLayout> &layout) {
            if (!m_isRunning || m_isCancelled)
                return;
            if (!layout) {
                retryAfterError(layout.error());
                return;
            }
            const Result<BaseBackupDirectories> directories
                = BaseBackupDirectories::resolveAndCreate(m_settings.dataDirectory,
                    m_settings.ownerAccount, m_persistentState.tablespacePaths(), *layout,
                    m_settings.configFileOutsideDataDirectory.isEmpty()
                        ? BaseBackupDirectories::PathChosenBy::Root
                        : BaseBackupDirectories::PathChosenBy::DatabaseUser);
            if (!directories) {
                retryAfterError(directories.error());
                return;
            }
            m_directories = *directories;
            // An interrupted attempt may be recognizable only by its trash, which is deleted next.
            if (m_persistentState.isDataUnusable())
                markAsDatabaseDirectories({m_settings.dataDirectory, m_settings.ownerAccount});
            m_oldDataCleanupRunner.cancel();
            removePaths(
                m_directories->stagingAndTrashPaths(), [this] { freeDiskSpaceAndRunBackup(); });
        });
}

/// Starts the base backup. The old data are deleted or moved aside first in two cases:
/// - The disks have no room for both the old data and the backup.
/// - The user's `copy` command restores tablespaces, which it writes directly to their final paths.
void BaseBackupJob::freeDiskSpaceAndRunBackup()
{
    // The estimate cannot know how much WAL the primary writes during the backup.
    const bool hasRoom
        = !std::exchange(m_hasRunOutOfSpace, false) && m_directories->hasFreeSpaceForBackup();
    const bool mustClearFirst
        = !hasRoom || (shouldUseCustomCopyCommand() && m_directories->hasTablespaces());
    if (mustClearFirst && mustKeepOldData()) {
        decline(u"there is no room for a base backup beside the old data"_s);
    } else if (m_localDataState == LocalDataState::UnrelatedDatabase
        && !m_directories->canPreserveOldData()) {
        reportProblemAndRetry(
            {u"%1 holds a database that is unrelated to the master's, and cannot be moved "
             u"aside"_s.arg(m_settings.dataDirectory),
                u"back up what you need from it, then run 'clustd rebuild' here"_s});
    } else if (!m_directories->areDisksLargeEnough()) {
        // The master's data would not fit even on empty disks. Do not delete the local data, which
        // may be the only copy besides the master's.
        reportDiskTooSmall();
    } else if (!mustClearFirst) {
        runBackup();
    } else if (m_localDataState == LocalDataState::UnrelatedDatabase && !hasRoom) {
        reportProblemAndRetry(
            {u"%1 holds a database that is unrelated to the master's, and there is no room "
             u"for both"_s.arg(m_settings.dataDirectory),
                u"free disk space, or back up what you need from it and run 'clustd rebuild' "
                u"here"_s});
    } else {
        if (!tryMoveOldDataAside(hasRoom))
            return;
        removePaths(m_directories->stagingAndTrashPaths(), [this] {
            if (m_directories->hasFreeSpaceForBackup())
                runBackup();
            else
                reportDiskTooSmall();
        });
    }
}

void BaseBackupJob::reportDiskTooSmall()
{
    reportProblemAndRetry(
        {u"the master's data do not fit on the disk of %1"_s.arg(m_settings.dataDirectory),
            u"free disk space"_s});
}

/// Whether the next attempt runs the user's `copy` command instead of pg_basebackup. A configured
/// command is tried first. After failures, the two methods alternate.
bool BaseBackupJob::shouldUseCustomCopyCommand() const
{
    return m_purpose == Purpose::Clone && !m_settings.customCloneCommand.argv.isEmpty()
        && m_consecutiveFailures % 2 == 0;
}

void BaseBackupJob::runBackup()
{
    const QString stagingPath = m_directories->stagingDirectory();
    const bool isCustomCommand = shouldUseCustomCopyCommand();
    QStringList argv = m_settings.customCloneCommand.argv;
    if (!isCustomCommand)
        argv = QStringList{m_settings.binDirectory + u"/pg_basebackup"_s, u"-D"_s, stagingPath,
                   u"-X"_s, u"stream"_s, u"-c"_s, u"fast"_s, u"-d"_s,
                   m_masterEndpoint.conninfoWithKeepalives()
                       + u" application_name='%1'"_s.arg(m_applicationName)}
            + m_directories->pgBasebackupOptions();
    if (!isCustomCommand && m_hasFoundDamage)
        argv += u"--no-verify-checksums"_s;
    m_backupStartedAt = clusterNow();
    m_retryDelay = std::clamp(2 * m_retryDelay, kBackupRetryDelayMin, kBackupRetryDelayMax);
    m_progressTimer.start(kProgressPollInterval);
    setProgress(control::CopyRow());
    runTool(
        argv, isCustomCommand ? u"copy"_s : u"pg_basebackup"_s,
        [this, isCustomCommand] { isCustomCommand ? installCopyIfInHistory() : installBackup(); },
        {"CLUSTD_DATA_DIR=" + QFile::encodeName(stagingPath),
            "CLUSTD_MASTER_HOST=" + m_masterEndpoint.host.toUtf8()},
        !isCustomCommand);
}

/// pg_basebackup keeps the copied files after a checksum failure, and deletes them after any other
/// failure. A leftover pg_control file therefore indicates a checksum failure.
bool BaseBackupJob::hasChecksumFailure() const
{
    return QFile::exists(m_directories->stagingDirectory() + u"/global/pg_control"_s);
}

/// Turns off checksum verification if pg_basebackup failed on a bad checksum. Otherwise every retry
/// would fail on the same damaged page of the master.
void BaseBackupJob::detectChecksumFailure()
{
    if (!hasChecksumFailure() || std::exchange(m_hasFoundDamage, true))
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: the master's data have damaged pages, listed above -> repeat the base "
           u"backup without verifying checksums"_s.arg(m_driverName);
}

/// After a point-in-time recovery, the newest backup may be on the abandoned timeline (D14).
void BaseBackupJob::installCopyIfInHistory()
{
    const DataDirectory staged(m_directories->stagingDirectory(), m_settings.ownerAccount);
    if (m_masterEndpoint.history.contains(readBackupStart(staged)))
        return installBackup();
    ++m_consecutiveFailures;
    reportProblemAndRetry(
        {u"the copy command has restored a backup from a timeline that the master has abandoned"_s});
}

void BaseBackupJob::installBackup()
{
    m_logKeeper.removeFromBackup(m_directories->stagingDirectory());
    if (!m_isOldDataMovedAway && !tryMoveOldDataAside(true))
        return;
    if (const Result<void> installed = m_directories->installStagedBackup(); !installed) {
        retryAfterError(installed.error());
        return;
    }
    m_persistentState.markDataUsable();
    m_isLastBackupUnverified = true;
    removePaths(m_preservedOldDataPath.isEmpty() || m_hasFoundDamage
            ? QStringList()
            : m_directories->listOlderReplacedDataDirectories(m_preservedOldDataPath),
        [this] { finish(true); });
}

bool BaseBackupJob::tryMoveOldDataAside(bool hasRoom)
{
    m_preservedOldDataPath.clear();
    if (cancelIfDataHaveReturned())
        return false;
    // Somebody may have mounted or filled the directory during the base backup.
    if (const Result<void> checked
        = checkIsDatabaseOrEmpty({m_settings.dataDirectory, m_settings.ownerAccount});
        !checked) {
        retryAfterError(checked.error());
        return false;
    }
    if (m_localDataState == LocalDataState::Absent || areDataAbsent()) {
        if (const Result<void> stored = m_persistentState.abandonAbsentData(); !stored) {
            retryAfterError(stored.error());
            return false;
        }
    }
    // The local data are unusable from now until the backup is fully installed.
    if (const Result<void> marked = m_persistentState.markDataUnusable(); !marked) {
        retryAfterError(marked.error());
        return false;
    }
    Result<void> done;
    // The old data may have the only intact copy of a page that is damaged on the master.
    const bool areWorthKeeping = m_localDataState == LocalDataState::MissingOrBehind
        ? m_hasFoundDamage
        : m_localDataState != LocalDataState::Absent;
    if (hasRoom && areWorthKeeping && m_directories->canPreserveOldData()) {
        // A log that cannot be set aside is preserved with the old data.
        static_cast<void>(m_logKeeper.setAside());
        const Result<QString> preservedPath = m_directories->preserveOldData();
        if (preservedPath)
            m_preservedOldDataPath = *preservedPath;
        else
            done = fail(preservedPath.error());
    } else {
        done = m_directories->moveOldDataToTrash();
    }
    if (!done)
        retryAfterError(done.error());
    m_isOldDataMovedAway = done.has_value();
    if (!m_preservedOldDataPath.isEmpty())
        qCWarning(lcDrivers).noquote()
            << u"%1: the previous data are in %2; delete them when nobody needs them"_s.arg(
                   m_driverName, m_preservedOldDataPath);
    return m_isOldDataMovedAway;
}

void BaseBackupJob::recordReplicaStreaming()
{
    m_isLastBackupUnverified = false;
    m_consecutiveFailures = 0;
}

void BaseBackupJob::startOldDataCleanup()
{
    m_persistentState.setTablespacePaths(
        BaseBackupDirectories::readTablespacePaths(m_settings.dataDirectory));
    const Result<BaseBackupDirectories> directories = BaseBackupDirectories::resolveAndCreate(
        m_settings.dataDirectory, m_settings.ownerAccount, m_persistentState.tablespacePaths(), {});
    const QStringList left = directories ? directories->stagingAndTrashPaths() : QStringList();
    if (!left.isEmpty() && !m_oldDataCleanupRunner.isRunning())
        m_oldDataCleanupRunner.start(
            m_childSpecFactory(removalCommand(left)), u"rm"_s, kBackupTimeout, [](const auto &) {});
}

void BaseBackupJob::removePaths(const QStringList &paths, const std::function<void()> &then)
{
    if (paths.isEmpty())
        then();
    else
        runTool(removalCommand(paths), u"rm"_s, then);
}

void BaseBackupJob::pollProgress()
{
    // After the installation, the data in the directory are the backup itself.
    if (!m_isOldDataMovedAway && cancelIfDataHaveReturned())
        return;
    m_sessionToMaster.runQuery(queries::backupProgress(m_applicationName), 5s,
        [this](const Result<queries::BackupProgress> &backup) {
            if (!backup || !backup->isRunning || !m_progressTimer.isActive())
                return;
            setProgress(estimateCopyProgress(
                backup->streamedBytes, backup->totalBytes, clusterNow() - m_backupStartedAt));
        });
}

void BaseBackupJob::setProgress(const std::optional<control::CopyRow> &progress)
{
    if (std::exchange(m_progress, progress) != progress)
        Q_EMIT progressChanged();
}

void BaseBackupJob::runTool(const QStringList &argv, const QString &what,
    const std::function<void()> &then, const QList<QByteArray> &environment, bool isPgBasebackup)
{
    ChildSpec spec = m_childSpecFactory(argv);
    spec.environment = withEnvironment(spec.environment, environment);
    m_toolRunner.start(spec, what, kBackupTimeout,
        [this, what, then, isPgBasebackup](const Result<QStringList> &lines) {
            if (m_isCancelled) {
                finish(m_isLastBackupUnverified); // The backup may already be installed.
            } else if (lines) {
                then();
            } else if (isPgBasebackup && mustKeepOldData() && hasChecksumFailure()) {
                m_hasFoundDamage = true;
                prepareDirectories();
            } else {
                if (isPgBasebackup)
                    detectChecksumFailure();
                ++m_consecutiveFailures;
                // Alarms are public, and the user's command may print its credentials.
                RepairProblem problem{isPgBasebackup
                        ? u"%1: %2"_s.arg(what, lines.error().text())
                        : u"the %1 command has failed, and its output is in this machine's log"_s
                              .arg(what)};
                if (!isPgBasebackup)
                    qCWarning(lcOutput).noquote()
                        << u"%1: %2: %3"_s.arg(m_driverName, what, lines.error().text());
                if (reportsUnreadableSource(problem.description))
                    problem.remedy
                        = u"on the primary (%1), move that entry out of the data directory, or "
                          u"give it to the database's user. clustd then tries again"_s.arg(
                              m_masterEndpoint.host);
                reportProblemAndRetry(problem);
            }
        });
}

} // namespace clustd::drivers
