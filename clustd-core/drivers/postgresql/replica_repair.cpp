#include "drivers/postgresql/replica_repair.h"

#include "drivers/postgresql/control_data.h"
#include "drivers/postgresql/data_location.h"
#include "drivers/postgresql/persistent_replication_state.h"
#include "drivers/postgresql/replication_queries.h"
#include "drivers/postgresql/server_config.h"
#include "drivers/postgresql/wal_end.h"
#include "util/log_categories.h"

#include <QFileInfo>
#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kCheckpointPollInterval = 50ms;
constexpr std::chrono::milliseconds kRewindRetryDelay = 1s;
constexpr Duration kRewindTimeout = 24h;
/// The first PostgreSQL version in which pg_rewind has --config-file.
constexpr int kRewindConfigFileVersionMin = 15;

/// Parses a line such as "pg_rewind: servers diverged at WAL location 0/5000148 on timeline 3".
std::optional<quint64> parseDivergenceLsn(const QStringList &output)
{
    static const QRegularExpression form(u"diverged at WAL location ([0-9A-F]+/[0-9A-F]+)"_s);
    for (const QString &line : output) {
        if (const QRegularExpressionMatch match = form.match(line); match.hasMatch())
            return parseWalPosition(match.captured(1));
    }
    return std::nullopt;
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
    , m_rewindRunner(this)
    , m_retryTimer(this)
    , m_baseBackup(settings, persistentState, master, spec, scope, driver, this)
{
    m_retryTimer.setSingleShot(true);
    connect(&m_rewindRunner, &ToolRun::outputCollected, this, [this](const QStringList &lines) {
        for (const QString &line : lines)
            qCInfo(lcOutput).noquote() << u"%1: %2"_s.arg(m_driverName, line);
    });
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
    if (std::exchange(m_isRunning, false))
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
    awaitMasterCheckpoint(divergence);
}

void ReplicaRepair::startBaseBackup(
    const MasterEndpoint &source, BaseBackupJob::LocalDataState existingData)
{
    markRepairStarted(source);
    m_baseBackup.start(source, existingData);
}

void ReplicaRepair::setMasterEndpoint(const MasterEndpoint &source)
{
    m_masterEndpoint = source;
    m_baseBackup.setMasterEndpoint(source);
    // Cancel a rewind that has not changed the data yet. The divergence point was computed against
    // the previous master, and must be computed again.
    if (!m_baseBackup.isRunning() && !m_persistentState.isDataUnusable())
        cancel();
}

void ReplicaRepair::awaitMasterCheckpoint(quint64 divergence)
{
    m_sessionToMaster.runQuery(
        queries::isReadyAsRewindSource(), 5s, [this, divergence](const Result<bool> &isReady) {
            if (!m_isRunning || m_isCancelled)
                return;
            if (isReady && *isReady)
                dryRunRewind(divergence);
            else
                retryAfter(kCheckpointPollInterval,
                    [this, divergence] { awaitMasterCheckpoint(divergence); });
        });
}

/// Runs pg_rewind with --dry-run, and starts the real run only if it would rewind far enough.
/// pg_rewind can stop too early if two machines were promoted independently and chose the same
/// timeline number, because it mistakes the two timelines for one.
/// @param divergence the WAL position at which the replica diverged, according to clustd's own
/// records. pg_rewind must go back at least to this position.
void ReplicaRepair::dryRunRewind(quint64 divergence)
{
    QStringList argv{m_settings.binDirectory + u"/pg_rewind"_s, u"-D"_s, m_dataDirectory.path(),
        u"--source-server"_s, m_masterEndpoint.conninfoWithKeepalives() + u" dbname=postgres"_s};
    if (!m_settings.configFileOutsideDataDirectory.isEmpty()
        && m_dataDirectory.majorVersion() >= kRewindConfigFileVersionMin)
        argv += u"--config-file="_s + m_settings.configFileOutsideDataDirectory;
    // pg_rewind's crash recovery would run in the directory that postgresql.conf names.
    if (!readDifferingDataDirectory(m_settings).isEmpty())
        argv += u"--no-ensure-shutdown"_s;
    // Remove standby.signal, because that file would prevent the crash recovery that pg_rewind
    // runs.
    (void)m_dataDirectory.setStandbySignal(false);
    m_rewindRunner.start(m_childSpecFactory(argv + QStringList{u"--dry-run"_s}), u"pg_rewind"_s,
        kRewindTimeout, [=, this](const Result<QStringList> &lines) {
            const quint64 from = lines ? parseDivergenceLsn(*lines).value_or(0) : 0;
            const QString reason = lines ? lines->value(lines->size() - 1) : lines.error().text();
            if (m_isCancelled) {
                finish(false);
            } else if (from > 0 && from <= divergence) {
                // After the rewind, the replica needs the master's WAL from the divergence point
                // on. Check that the master still has the segment that contains that point, unless
                // a restore_command can fetch it.
                const quint64 size = m_dataDirectory.walSegmentSize();
                const WalFile next{0, size > 0 ? from / size * size : 0, size};
                const auto rewind = [=, this] { runRewind(argv, from); };
                if (size == 0 || hasRestoreCommand())
                    rewind();
                else
                    takeBaseBackupIfMasterLacksWal(next.name().right(16), rewind);
            } else if (!lines && reason.contains("connection to server"_L1)) {
                // pg_rewind could not connect to the master. Retry the rewind, because a base
                // backup may have to copy terabytes.
                Q_EMIT problemOccurred({reason + u"; clustd tries again"_s});
                retryAfter(kRewindRetryDelay, [this, divergence] { dryRunRewind(divergence); });
            } else {
                fallBackToBaseBackup(reason);
            }
        });
}

void ReplicaRepair::runRewind(const QStringList &argv, quint64 divergence)
{
    if (const Result<void> marked = m_persistentState.markDataUnusable(); !marked) {
        Q_EMIT problemOccurred(RepairProblem::fromError(marked.error()));
        retryAfter(kRewindRetryDelay, [=, this] { runRewind(argv, divergence); });
        return;
    }
    m_walBackup.emplace(m_dataDirectory.path(), m_settings.ownerAccount);
    m_rewindRunner.start(m_childSpecFactory(argv), u"pg_rewind"_s, kRewindTimeout,
        [this, divergence](const Result<QStringList> &lines) {
            if (lines)
                m_walBackup->restoreDeletedSegments(divergence, m_dataDirectory.walSegmentSize());
            m_walBackup.reset();
            if (m_isCancelled)
                finish(false);
            else if (lines)
                checkWalAvailableAfterRewind();
            else
                fallBackToBaseBackup(lines.error().text());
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
