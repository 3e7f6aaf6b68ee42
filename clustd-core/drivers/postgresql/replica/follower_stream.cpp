// Configures the stream from the master, and keeps it working.

#include "drivers/postgresql/files/wal_end.h"
#include "drivers/postgresql/monitors/failover_slot_monitor.h"
#include "drivers/postgresql/replica/follower.h"
#include "drivers/postgresql/sql/monitoring_queries.h"
#include "drivers/postgresql/sql/replica_slot_queries.h"
#include "drivers/postgresql/sql/shared_sql.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// How long a replica may wait for restore_command to deliver WAL that the master has removed.
/// After that, it takes a base backup.
constexpr Duration kRestoreCommandWaitMax = 1min;

} // namespace

/// Chooses the name of this replica's physical slot, which is empty if it needs none. From
/// PostgreSQL 17, a replica needs such a slot to synchronize logical failover slots.
void Follower::chooseSlotName()
{
    static const QRegularExpression invalidCharacters(u"[^a-z0-9]"_s);
    const bool hasSlots
        = m_server.directory().majorVersion() >= FailoverSlotMonitor::kServerVersionMin
        && m_server.loadConfig().value(u"wal_level"_s).toLower() == u"logical";
    m_replicationSlotName = hasSlots ? truncateToIdentifierLength(u"clustd_"_s
                                + m_server.machine().toLower().replace(invalidCharacters, u"_"_s))
                                     : QString();
}

/// Creates this replica's slot on the master. Also drops the local slots that remain from this
/// server's time as primary.
void Follower::prepareReplicationSlots()
{
    const Query<QStringList> query = queries::createSlotAndListFailoverSlots(m_replicationSlotName);
    m_sessionToMaster.runQuery(query, 5s,
        m_actions.bindToStep([this, term = m_topology.fencingToken](
                                 const Result<QStringList> &failoverSlots) {
            if (term != m_topology.fencingToken) // The new master's history has not been compared.
                return;
            if (!failoverSlots)
                return retryBecause(failoverSlots.error().text());
            configureReplication(queries::dropFormerPrimarySlotsSql(*failoverSlots)
                + u"ALTER SYSTEM SET hot_standby_feedback = on; "
                  u"ALTER SYSTEM SET sync_replication_slots = on; "_s);
        }));
}

/// @param extraSql statements to run before the replication settings are changed
void Follower::configureReplication(const QString &extraSql)
{
    // Set `synchronous_standby_names` while the server is still a replica. Even its first commit
    // after a promotion then waits for the other replicas.
    const QString names = SynchronousStandbys::formatStandbyNames(m_standbys.rule());
    const QString rule
        = names.isEmpty() ? QString() : SynchronousStandbys::buildStandbyNamesSql(names);
    m_sourceMachine = m_topology.master;
    m_disconnectPollDelay = {};
    // Reload the settings in the same query, so that streaming starts without delay.
    // Synchronous commits on the master may be blocked until this replica streams.
    m_server.query(extraSql
            + u"ALTER SYSTEM SET primary_slot_name = '%1'; ALTER SYSTEM SET primary_conninfo = %2; "
              u"SELECT pg_reload_conf(); "_s.arg(
                  m_replicationSlotName, sqlLiteral(replicationConninfo(m_server.machine())))
            + rule,
        m_actions.bindToStep(
            [this, names, address = masterConninfo(), token = m_topology.fencingToken](
                const Result<QStringList> &result) {
                if (!result)
                    return scheduleMasterPoll(kMasterPollRetryDelay);
                m_followedMasterConninfo = address;
                m_mustReconfigure = false;
                m_followedMasterTerm = token;
                if (!names.isEmpty())
                    m_standbys.recordAppliedNames(names);
                m_wasRewindAttempted = false;
                m_sessionToMaster.close({}); // Free the connection slot on the master.
                qCInfo(lcDrivers).noquote()
                    << u"%1: replicates from %2"_s.arg(m_server.driverName(), m_topology.master);
                reportRepairProblem({});
                syncSlotsAndSettingsFromPrimary();
                scheduleMasterPoll(kMasterPollInterval);
            }));
}

/// Finds out why a configured replica receives no WAL. If the master refuses a replication
/// connection, its error is reported. If it has removed the needed WAL, a base backup is taken.
void Follower::diagnoseStalledStream()
{
    const ChildSpec spec
        = m_server.toolSpec({m_server.settings().binDirectory + u"/psql"_s, u"-XAtqw"_s, u"-d"_s,
            masterConninfo() + u" replication=true connect_timeout=9 tcp_user_timeout=3000"_s,
            u"-c"_s, u"IDENTIFY_SYSTEM"_s});
    if (m_server.onlineTool().isRunning())
        return scheduleMasterPoll(kMasterPollInterval);
    m_server.onlineTool().start(
        spec, u"psql"_s, 10s, m_actions.bindToStep([this](const Result<QStringList> &lines) {
            if (!lines)
                return retryBecause(lines.error().text());
            m_database.queryPosition(
                m_actions.bindToStep([this](const std::optional<LocalDataPosition> &local) {
                    if (!local)
                        return scheduleMasterPoll(kMasterPollRetryDelay);
                    if (needsRestartForTimeline(*local))
                        leaveAbandonedTimeline();
                    else
                        checkMasterHasWal(local->walEndLsn);
                }));
        }));
}

/// The history files remain after the restart, and the stream can stall for other reasons. The
/// server therefore restarts at most once per term. A restart would also end a pause of the replay.
bool Follower::needsRestartForTimeline(const LocalDataPosition &local) const
{
    return followedTerm() == m_topology.fencingToken
        && m_termOfTimelineRestart != m_topology.fencingToken && !m_database.pinnedTimeline()
        && !local.isReplayPaused
        && mayAwaitAbandonedTimeline(
            m_masterWriteHistory, local.walEndLsn, readTimelineStarts(m_server.directory()));
}

void Follower::leaveAbandonedTimeline()
{
    const QString why = u"the replica waits for a timeline that the master has abandoned"_s;
    if (m_driver.isPaused())
        return retryBecause(why + u"; clustd restarts it when the pause ends"_s);
    m_server.settingsMonitor().checkBeforeRestart(
        m_actions.bindToStep([this, why, term = m_topology.fencingToken](bool wouldStart) {
            if (term != m_topology.fencingToken)
                return;
            if (!wouldStart)
                return retryBecause(why + u", and its server would not start again"_s);
            m_termOfTimelineRestart = term;
            m_control.restartServer(why);
        }));
}

/// At its start, PostgreSQL chooses the last of the consecutive timelines whose history files it
/// finds. Without the master's files, that could be an abandoned timeline in the archive (D14). If
/// they cannot be copied, such a start fails, and the server is pinned for another attempt.
void Follower::leavePinnedTimeline(quint32 pinned)
{
    m_sessionToMaster.runQuery(
        queries::timelineHistoryFiles(pinned + 1, m_masterWriteHistory.lastEntry().timeline), 5s,
        m_actions.bindToStep([this, term = m_topology.fencingToken](
                                 const Result<QMap<QString, QByteArray>> &files) {
            if (term != m_topology.fencingToken)
                return scheduleMasterPoll(kMasterPollRetryDelay);
            const Result<void> copied
                = files ? m_server.directory().writeWalFiles(*files) : fail(files.error());
            if (!copied)
                qCWarning(lcDrivers).noquote()
                    << u"%1: cannot copy the master's timeline history: %2"_s.arg(
                           m_server.driverName(), copied.error().text());
            m_control.restartServer(
                u"the data agree with the master's, so the server may leave its own timeline"_s);
        }));
}

void Follower::checkMasterHasWal(quint64 position)
{
    const quint64 size = m_database.controlData()->walSegmentSize;
    const WalFile next{0, position / size * size, size};
    const Query<bool> query = queries::hasWalFile(next.name().right(16));
    m_sessionToMaster.runQuery(query, 5s, m_actions.bindToStep([this](const Result<bool> &hasWal) {
        const bool isWaitingForArchive
            = !m_server.loadConfig().value(u"restore_command"_s).isEmpty()
            && m_replicaLagMonitor.receiveStallDuration() < kRestoreCommandWaitMax;
        if (hasWal && !*hasWal && !isWaitingForArchive)
            takeBaseBackup(
                u"the master no longer has the WAL that this replica needs, so a base backup "
                u"will replace the replica's data"_s,
                BaseBackupJob::LocalDataState::MissingOrBehind);
        else
            reconfigureStalledReplica();
    }));
}

void Follower::reconfigureStalledReplica()
{
    m_replicaLagMonitor.setNotStreamingReason({}); // The master has accepted a connection.
    // A slot may have to be created again, because the master drops the slot of a replica that
    // stays disconnected.
    if (usesSlot())
        m_followedMasterConninfo.clear();
    else
        verifyReplicationSettings();
    scheduleMasterPoll(kMasterPollInterval);
}

/// Makes the next poll configure replication again if an operator has changed its settings. A
/// replica that streams needs this check too, because it may use another source or name.
void Follower::verifyReplicationSettings()
{
    if (m_actions.step() != Step::RunningAsReplica || followedTerm() != m_topology.fencingToken)
        return;
    // A program that cleans /tmp may have removed the file.
    if (const Result<void> written = m_server.passwordFile().write(m_replicationPassword); !written)
        m_replicaLagMonitor.setNotStreamingReason(written.error().text());
    QMap<QString, QString> expected{{u"primary_slot_name"_s, m_replicationSlotName},
        {u"primary_conninfo"_s, replicationConninfo(m_server.machine())}};
    if (m_standbys.rule().isSynchronous())
        expected[u"synchronous_standby_names"_s]
            = SynchronousStandbys::formatStandbyNames(m_standbys.rule());
    m_server.query(queries::doSettingsMatch(expected),
        m_actions.bindToStep([this](const Result<bool> &isConfigured) {
            if (isConfigured && !*isConfigured)
                m_mustReconfigure = true;
        }));
}

/// Schedules a restart of the replica. The delay grows with this machine's index in the list of
/// machines, so that the replicas do not all restart at the same moment.
void Follower::scheduleStaggeredRestart(const QString &why)
{
    const auto turn = std::max<qsizetype>(m_topology.machines.indexOf(m_server.machine()), 0);
    QTimer::singleShot(turn * kMasterPollInterval, this, m_actions.bindToStep([this, why] {
        m_server.settingsMonitor().checkBeforeRestart(
            m_actions.bindToStep([this, why](bool wouldStart) {
                if (wouldStart)
                    restartIfAllReplicasAreStreaming(why);
            }));
    }));
}

/// Restarts this replica only if all replicas are streaming. If a bad setting makes restarts fail,
/// this check keeps the remaining replicas running.
void Follower::restartIfAllReplicasAreStreaming(const QString &why)
{
    if (m_actions.step() != Step::RunningAsReplica || m_driver.isPaused()
        || m_topology.master.isEmpty())
        return;
    m_sessionToMaster.runQuery(queries::areAllReplicasStreaming(m_topology.machines), 5s,
        m_actions.bindToStep([this, why](const Result<bool> &areAllStreaming) {
            if (areAllStreaming && *areAllStreaming)
                m_control.restartServer(why);
            else
                m_sessionToMaster.close({});
        }));
}

} // namespace clustd::drivers
