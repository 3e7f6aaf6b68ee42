#include "drivers/postgresql/monitors/server_health_monitor.h"

#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/disk_probe.h"
#include "drivers/postgresql/monitors/failover_slot_monitor.h"
#include "drivers/postgresql/monitors/replaced_files.h"
#include "drivers/postgresql/sql/replica_slot_queries.h"

#include <QStorageInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kServerPollInterval = 10s;
constexpr int kFreeDiskPercentMin = 10; ///< Less free disk space than this raises an alarm.
constexpr Duration kArchiveAlarmDelay = 10min;
constexpr Duration kUnsafeCommitsAlarmDuration = 1min;
constexpr Duration kReplicaRestartWaitMax = 1min;

/// The first PostgreSQL major version that records the collation version of each database.
constexpr int kFirstVersionWithCollationTracking = 15;

/// Returns a message that names the running and the installed PostgreSQL version. Versions have the
/// form "15.18 (Debian 15.18-0+deb12u1)". The part in parentheses is shown only if the version
/// numbers are equal.
QString describeVersionChange(const QString &running, const QString &installed)
{
    const QString from = running.section(u' ', 0, 0);
    const QString to = installed.section(u' ', 0, 0);
    const bool isSame = from == to;
    return u"PostgreSQL %1 runs, %2 is installed"_s.arg(
        isSame ? running : from, isSame ? installed : to);
}

} // namespace

DiskSpace readDiskSpace(const QString &directory)
{
    const QStorageInfo disk(directory);
    return {disk.rootPath(), disk.bytesAvailable(), disk.bytesTotal(),
        disk.bytesFree() - disk.bytesAvailable()};
}

ServerHealthMonitor::ServerHealthMonitor(SqlSession &server,
    std::function<ChildSpec()> versionCommand, const PostgresqlSettings &settings, QObject *parent,
    std::function<DiskSpace(const QString &)> spaceOf)
    : AlarmSource(parent)
    , m_localSession(server)
    , m_versionCommand(std::move(versionCommand))
    , m_readDiskSpace(std::move(spaceOf))
    , m_dataDirectoryPath(settings.dataDirectory)
    , m_serverAccount(settings.ownerAccount)
    , m_versionProcess(this)
    , m_pollTimer(this)
    , m_diskSpaceTimer(this)
{
    connect(&m_diskSpaceTimer, &QTimer::timeout, this, &ServerHealthMonitor::checkDiskSpace);
    m_diskSpaceTimer.start(kServerPollInterval);
    connect(&m_pollTimer, &QTimer::timeout, this, &ServerHealthMonitor::poll);
}

void ServerHealthMonitor::startPolling(bool isPrimary)
{
    m_isPrimary = isPrimary;
    m_archivingLastWorkedAt = clusterNow();
    m_pendingRestartReasons.clear();
    m_pollTimer.start(kServerPollInterval);
    QTimer::singleShot(0, this, &ServerHealthMonitor::poll);
}

void ServerHealthMonitor::stopPolling()
{
    m_pollTimer.stop();
    m_standbyNamesEditRevertedAt.reset();
    QStringList codes = reportedCodes();
    codes.removeAll(u"disk-nearly-full"_s);
    for (const QString &code : std::as_const(codes))
        reportAlarm(code, {});
}

void ServerHealthMonitor::recordStandbyNamesEditReverted()
{
    m_standbyNamesEditRevertedAt = clusterNow();
    checkSynchronousCommit({});
}

void ServerHealthMonitor::poll()
{
    if (!m_pollTimer.isActive())
        return;
    checkDiskSpace();
    checkCollations();
    if (DataDirectory(m_dataDirectoryPath, m_serverAccount).majorVersion()
        >= FailoverSlotMonitor::kServerVersionMin)
        m_localSession.runQuery(queries::maintainReplicaSlotsSql(), 5s, [](const auto &) {});
    Q_EMIT pollStarted();
    m_localSession.runQuery(queries::pendingRestartInfo(), 5s,
        [this](const Result<queries::PendingRestartInfo> &pending) {
            if (pending && m_pollTimer.isActive())
                collectRestartReasons(*pending);
        });
    if (!m_isPrimary)
        return;
    m_localSession.runQuery(
        queries::primaryHealth(), 5s, [this](const Result<queries::PrimaryHealth> &health) {
            if (!health || !m_pollTimer.isActive())
                return;
            checkArchiving(health->archivingProblem);
            reportAlarm(u"data-damaged"_s,
                health->checksumFailures == 0
                    ? QString()
                    : control::AlarmMessage{
                        u"a page of the database has failed its checksum; the server's log names it"_s,
                        u"switch over to a machine whose base backup was taken before the damage, "
                        u"and check its data. Then discard the other machines' data: run 'clustd "
                        u"rebuild' on the others"_s});
            checkSynchronousCommit(*health);
        });
}

void ServerHealthMonitor::checkCollations()
{
    if (DataDirectory(m_dataDirectoryPath, m_serverAccount).majorVersion()
        < kFirstVersionWithCollationTracking)
        return;
    m_localSession.runQuery(
        queries::databasesWithCollationMismatch(), 5s, [this](const Result<QStringList> &lines) {
            // The server fails this query with an ERROR if a database's locale is not installed on
            // this machine. Report that as an alarm. Ignore other failures, such as a lost
            // connection.
            const bool isRefused = !lines && lines.error().what.startsWith("ERROR:"_L1);
            if (!m_pollTimer.isActive() || (!lines && !isRefused))
                return;
            if (isRefused)
                return reportAlarm(u"collation-differs"_s,
                    {u"a collation that a database needs is not available on this machine "
                     u"(%1)"_s.arg(lines.error().what),
                        u"install that locale"_s});
            const QString remedy = m_isPrimary
                ? u"REINDEX each of them, then ALTER DATABASE ... REFRESH COLLATION VERSION"_s
                : u"upgrade them too, and run REINDEX as soon as an upgraded machine is the primary"_s;
            const QString effect
                = m_isPrimary ? QString() : u". A failover prefers the other machines"_s;
            reportAlarm(u"collation-differs"_s,
                lines->isEmpty()
                    ? QString()
                    : control::AlarmMessage{
                        u"this machine's collation version differs from that of the indexes of "
                        u"database %1, so queries here may miss rows%2"_s.arg(
                            lines->join(u", "_s), effect),
                        remedy});
        });
}

void ServerHealthMonitor::collectRestartReasons(const queries::PendingRestartInfo &pending)
{
    const QString running = pending.runningVersion;
    m_mustPrimaryRestartFirst = pending.wouldLowerHotStandbyLimit;
    m_oldestReplicaConnectionAge = pending.oldestReplicaConnectionAge;
    QStringList waiting;
    if (!pending.changedSettingNames.isEmpty())
        waiting += pending.changedSettingNames + u" would be changed by a restart"_s;
    const ReplacedFiles replaced = findReplacedFiles(m_dataDirectoryPath, m_serverAccount);
    if (replaced == ReplacedFiles::Libraries)
        waiting += u"the server runs with libraries that were upgraded since it started"_s;
    if (replaced != ReplacedFiles::Program) {
        handleRestartReasons(waiting);
        return;
    }
    if (m_versionProcess.isRunning())
        return;
    m_versionProcess.start(m_versionCommand(), u"postgres"_s, 10s,
        [this, running, waiting](const Result<QStringList> &output) {
            // The output has the form "postgres (PostgreSQL) 15.20 (Debian 15.20-0+deb12u1)".
            const QString installed = output ? output->value(0).section(u") "_s, 1) : QString();
            // If postgres printed no version, its package is only partly installed. Wait for the
            // next poll.
            if (m_pollTimer.isActive() && !installed.isEmpty())
                handleRestartReasons(
                    waiting + QStringList{describeVersionChange(running, installed)});
        });
}

/// If the server needs a restart, asks the driver to restart it (on a replica) or raises an alarm
/// (on a primary). Acts only when two consecutive polls agree, because a package upgrade or a file
/// edit may still be in progress.
/// @param waiting the reasons why the server needs a restart; empty if it needs none
void ServerHealthMonitor::handleRestartReasons(const QStringList &waiting)
{
    const QString what = waiting.join(u", and "_s);
    if (std::exchange(m_pendingRestartReasons, what) != what) {
        m_restartPendingSince = clusterNow();
        return;
    }
    if (!m_isPrimary) {
        if (!what.isEmpty())
            Q_EMIT replicaRestartRequested(what);
        return;
    }
    const QString remedy = what.isEmpty() ? QString() : adviceForPendingRestart();
    if (what.isEmpty() || !remedy.isEmpty())
        reportAlarm(
            u"pending-restart"_s, what.isEmpty() ? QString() : control::AlarmMessage{what, remedy});
}

/// Returns the advice in the alarm that the primary needs a restart. The usual advice is to run
/// `clustd switchover`. That helps only after the replicas have restarted with the new settings or
/// version, so the result is empty while clustd still waits for them.
QString ServerHealthMonitor::adviceForPendingRestart() const
{
    const Duration waited = clusterNow() - m_restartPendingSince;
    const auto server = DataDirectory(m_dataDirectoryPath, m_serverAccount).readPostmasterInfo();
    if (m_mustPrimaryRestartFirst && server)
        return u"the primary must restart first to lower this limit. When a short outage is "
               u"acceptable, run 'kill -INT %1' here, and clustd starts the server again"_s.arg(
                   server->pid);
    if (m_oldestReplicaConnectionAge && *m_oldestReplicaConnectionAge < waited)
        return u"run 'clustd switchover' at a good moment"_s;
    if (waited < kReplicaRestartWaitMax)
        return {};
    return u"make the same change on the other machines (for settings, use 'parameters' in "
           u"clustd's configuration), then run 'clustd switchover'"_s;
}

void ServerHealthMonitor::checkDiskSpace()
{
    const QStringList directories = listStorageDirectories(m_dataDirectoryPath);
    QStringList full;
    for (const QString &directory : directories) {
        const DiskSpace disk = m_readDiskSpace(directory);
        // As in the output of df, the reserve counts as neither used nor free.
        const qint64 usableBytes = disk.totalBytes - disk.reservedBytes;
        const QString text = u"%1 has %2 % free"_s.arg(disk.mountPoint)
                                 .arg(disk.availableBytes * 100 / std::max<qint64>(usableBytes, 1));
        if (disk.totalBytes > 0 && disk.availableBytes * 100 < usableBytes * kFreeDiskPercentMin
            && !full.contains(text))
            full += text;
    }
    reportAlarm(u"disk-nearly-full"_s,
        full.isEmpty() ? QString()
                       : control::AlarmMessage{
                           full.join(u", "_s) + u". A database stops when its disk is full"_s,
                           u"free disk space"_s});
}

/// Raises an alarm if WAL archiving has been failing for kArchiveAlarmDelay.
/// @param failing the archive command that fails; empty if archiving works
void ServerHealthMonitor::checkArchiving(const QString &failing)
{
    const Instant now = clusterNow();
    if (failing.isEmpty())
        m_archivingLastWorkedAt = now;
    reportAlarm(u"archive-fails"_s,
        now - m_archivingLastWorkedAt >= kArchiveAlarmDelay
            ? u"%1, so no WAL has been archived for 10 min, and the WAL keeps growing. See the "
              u"server's log; 'clustd doctor' names the directories that it may not write to"_s.arg(
                  failing)
            : QString());
}

void ServerHealthMonitor::checkSynchronousCommit(const queries::PrimaryHealth &health)
{
    QList<control::AlarmMessage> problems;
    if (m_standbyNamesEditRevertedAt
        && clusterNow() - *m_standbyNamesEditRevertedAt < kUnsafeCommitsAlarmDuration)
        problems += u"synchronous_standby_names was changed, so that commits did not wait for "
                    u"replicas; clustd has set it again. Do not change this setting"_s;
    if (!health.foreignStandbys.isEmpty())
        problems += control::AlarmMessage{
            u"%1 is not a replica of this cluster, but confirms commits under a machine's name, so "
            u"a failover may lose them"_s.arg(health.foreignStandbys),
            u"give that connection another application_name"_s};
    for (const QString &scope : health.scopesWithWeakSyncCommit)
        problems += control::AlarmMessage{
            u"sessions of %1 do not wait for replicas, so that what they commit may be "
            u"lost"_s.arg(scope),
            u"reset synchronous_commit there"_s};
    if (!health.configFileWeakeningSyncCommit.isEmpty())
        problems += control::AlarmMessage{
            u"synchronous_commit in %1 is overridden, because it is too weak for "
            u"'synchronous: true'"_s.arg(health.configFileWeakeningSyncCommit),
            u"remove it there"_s};
    reportAlarm(
        u"unsafe-commits"_s, m_isSynchronous ? control::AlarmMessage::join(problems) : QString());
}

} // namespace clustd::drivers
