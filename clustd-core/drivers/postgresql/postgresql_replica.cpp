// How a replica follows the master, and how its repair is started.

#include "drivers/postgresql/follow_step.h"
#include "drivers/postgresql/monitoring_queries.h"
#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <algorithm>
#include <csignal>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kMasterPollRetryDelay = 10ms;
constexpr std::chrono::milliseconds kMasterPollInterval = 1s;
/// If no WAL stream is seen for this long, the driver looks for the cause on the master.
constexpr Duration kStreamSilenceMax = 2s;
/// The first PostgreSQL version in which replicas can synchronize logical slots.
constexpr int kSlotSyncVersionMin = 17;
/// How long a replica may wait for restore_command to deliver WAL that the master has removed.
/// After that, it takes a base backup.
constexpr Duration kRestoreCommandWaitMax = 1min;

} // namespace

void PostgresqlDriver::setTopology(const Topology &topology)
{
    const bool hasMasterChanged = m_topology.master != topology.master
        || m_topology.host != topology.host || m_topology.fencingToken != topology.fencingToken
        || m_topology.password != topology.password;
    m_topology = topology;
    m_replicaLagMonitor.setTopology(topology);
    m_synchronousStandbys.setTopology(topology);
    m_commitProtection.setTopology(topology);
    m_databaseRoleMaintainer.setPassword(topology.password);
    if (!hasMasterChanged || topology.master.isEmpty())
        return;
    pointSessionsAtMaster();
    if (m_step == Step::RunningAsReplica && m_synchronousCommitRule.isSynchronous()
        && topology.master != scope().node)
        m_blockingQueryTerminator.startPolling(topology.host);
    m_wasRewindAttempted = false;
    // If the server was launched before the master was known and needs the master's WAL to start,
    // give it the master's address now.
    const bool isWaitingForWal = m_step == Step::Launching && m_needsMasterWalToStart
        && servicePid() > 0 && topology.master != scope().node;
    if (isWaitingForWal && m_dataDirectory.writePasswordFile(topology.password)
        && m_dataDirectory.updateAutoConf(
            {{u"primary_conninfo"_s, replicationConninfo(u"clustd-mending"_s)}}))
        ::kill(servicePid(), SIGHUP);
    if (m_repair.isRunning() && topology.master != scope().node)
        m_repair.setMasterEndpoint({topology.host, masterConninfo()});
    scheduleMasterPoll(0ms);
}

/// Sets which replicas a commit waits for. A running replica updates its
/// `synchronous_standby_names` at once. If that fails, the update is repeated at promotion.
void PostgresqlDriver::setCommitRule(const CommitRule &rule)
{
    if (std::exchange(m_synchronousCommitRule, rule) == rule)
        return;
    m_synchronousStandbys.setCommitRule(rule);
    m_commitProtection.setSynchronous(rule.isSynchronous());
    m_serverHealthMonitor.setSynchronous(rule.isSynchronous());
    if (m_step != Step::RunningAsReplica)
        return;
    if (hasWeakSyncCommitSettings())
        restartServer(u"replication is synchronous, and its settings would weaken that"_s);
    else if (const QString statements = standbyNamesUpdateSql(); !statements.isEmpty())
        m_localSession.runQuery(
            statements, config().timeouts.check, [this](const Result<QStringList> &result) {
                if (!result)
                    m_appliedStandbyNames = kStandbyNamesUnknown;
            });
}

void PostgresqlDriver::pointSessionsAtMaster()
{
    const ChildSpec psql = makeToolChildSpec(
        psqlCommand(settings().binDirectory, masterConninfo() + u" dbname=postgres"_s));
    m_sessionToMaster.setPsqlCommand(psql);
    m_pollSessionToMaster.setPsqlCommand(psql);
}

/// Switches to the other port on which the master's PostgreSQL may listen. The two candidates are:
/// - the port of the local server;
/// - the port on which a primary was last reached.
/// They can differ after a major upgrade on Debian. The replica's new server gets the next free
/// port, while the upgraded primary keeps its old port.
void PostgresqlDriver::tryOtherPortOfMaster()
{
    const quint16 recorded = m_masterPortFile.readAll().toUShort();
    m_masterPort = m_masterPort == settings().port && recorded != 0 ? recorded : settings().port;
    pointSessionsAtMaster();
}

void PostgresqlDriver::recordMasterPort(quint16 port)
{
    if (m_masterPortFile.readAll().toUShort() != port)
        m_masterPortFile.writeOrWarn(QByteArray::number(port));
}

QString PostgresqlDriver::masterConninfo() const
{
    return u"host=%1 port=%2 user=clustd %3"_s.arg(m_topology.host)
        .arg(m_masterPort)
        .arg(settings().extraConninfo)
        .trimmed();
}

/// Builds the connection string for streaming replication. Its timeouts are short, because a
/// primary that shuts down waits for its replicas and must not wait long for an unresponsive one.
QString PostgresqlDriver::replicationConninfo(const QString &name) const
{
    return u"%1 passfile='%2' application_name=%3 connect_timeout=2 tcp_user_timeout=3000 "
           u"dbname=postgres options='-c wal_sender_timeout=5000'"_s.arg(
               masterConninfo(), m_dataDirectory.passwordFilePath(), name);
}

void PostgresqlDriver::scheduleMasterPoll(std::chrono::milliseconds after)
{
    m_masterPollTimer.start(after);
}

bool PostgresqlDriver::retryUnlessStored(const Result<void> &stored)
{
    if (!stored) {
        m_replicaLagMonitor.setNotStreamingReason(stored.error().text());
        reportRepairProblem(RepairProblem::fromError(stored.error()));
        scheduleMasterPoll(kMasterPollInterval);
    }
    return stored.has_value();
}

/// Queries the master to decide how to follow it. No query is sent if this machine is the master,
/// is busy with a start or a repair, or is already streaming.
void PostgresqlDriver::pollMaster()
{
    const bool shouldFollow = !m_topology.master.isEmpty() && m_topology.master != scope().node
        && m_wasStartEverRequested && !m_activation.isOfMaster() && !m_repair.isRunning();
    const bool canFollow = m_step == Step::RunningAsReplica
        || (m_step == Step::StoppedUntilMasterKnown && !m_isBlockingOperationRunning)
        || (m_step == Step::StoppedOrFailed && (!hasUsableData() || m_isRebuildRequested));
    if (!shouldFollow || !canFollow || !settings().pathValidationError().isEmpty())
        return;
    if (m_diskProbe.isDiskHung()) { // Any statement on the local server would hang too.
        m_replicaLagMonitor.setNotStreamingReason(m_diskProbe.hangDescription());
        scheduleMasterPoll(kMasterPollInterval);
        return;
    }
    const bool isFollowing = m_step == Step::RunningAsReplica
        && m_followedMasterConninfo == masterConninfo()
        && m_followedMasterTerm == m_topology.fencingToken && !m_isRebuildRequested;
    if (isFollowing && m_replicaLagMonitor.receiveStallDuration() < kStreamSilenceMax) {
        scheduleMasterPoll(kMasterPollInterval);
        return;
    }
    m_pendingMasterStateQuery.forget();
    m_sessionToMaster.runQuery(queries::masterServerState(), 5s,
        bindToCurrentStep(m_pendingMasterStateQuery.whileOn(
            [this, isFollowing](const Result<queries::MasterServerState> &state) {
                if (!state)
                    m_replicaLagMonitor.setNotStreamingReason(state.error().text());
                if (!state && !isFollowing)
                    tryOtherPortOfMaster();
                if (!state || !state->isPromoted)
                    scheduleMasterPoll(state ? kMasterPollRetryDelay : kMasterPollInterval);
                // The diagnosis may replace the data, so it needs the history that was compared.
                else if (isFollowing && state->writeHistory == m_masterWriteHistory)
                    diagnoseStalledStream();
                else
                    decideHowToFollowMaster(*state);
            })));
}

void PostgresqlDriver::decideHowToFollowMaster(const queries::MasterServerState &master)
{
    const WriteHistory masterHistory = master.writeHistory;
    // Retry shortly if the master is promoted but has not yet added its own term to the write
    // history.
    if (masterHistory.lastEntryTerm() != m_topology.fencingToken) {
        scheduleMasterPoll(kMasterPollRetryDelay);
        return;
    }
    m_masterWriteHistory = masterHistory;
    m_masterSystemId = master.systemIdentifier;
    if (!retryUnlessStored(m_persistentState.limitPositionBeforeRepairTo(
            {masterHistory.lastEntryTerm(), master.flushedPosition})))
        return;
    using DatabaseKind = FollowDecisionInputs::ManagementState;
    const DatabaseKind surveyed = m_systemIdIfNotEmpty == 0
        ? DatabaseKind::NeverManagedEmpty
        : DatabaseKind::NeverManagedWithUserData;
    const FollowDecisionInputs facts{.isRebuildRequested
        = m_isRebuildRequested || m_persistentState.isDataReplacementRequested(),
        .hasUsableData = hasUsableData(),
        .isUnrelatedDatabase = m_controlData && m_controlData->systemIdentifier != m_masterSystemId,
        .managementState = m_inspectedDataPosition ? surveyed : DatabaseKind::Managed,
        .isMasterChosenByOperator = m_topology.didOperatorChooseMasterDatabase,
        .isServerStartDeferred = m_step == Step::StoppedUntilMasterKnown};
    using ExistingData = BaseBackupJob::LocalDataState;
    const QString otherDatabase = u"it holds another database than the master"_s;
    const FollowStep step = decideFollowStep(facts);
    const bool replacesDataUnasked = step == FollowStep::CloneBecauseNoUsableData
        || step == FollowStep::CloneBecauseDatabaseEmpty
        || step == FollowStep::MoveDataAsideAndClone;
    if (replacesDataUnasked && holdDataIfProtected(std::nullopt))
        return;
    switch (step) {
    case FollowStep::CloneOnRequest:
        m_commitProtection.recordConsent();
        return takeBaseBackup(u"a new copy was asked for"_s, ExistingData::Diverged);
    case FollowStep::CloneBecauseNoUsableData:
        return takeBaseBackup(u"there are no data yet"_s, ExistingData::MissingOrBehind);
    case FollowStep::CloneBecauseDatabaseEmpty:
        return takeBaseBackup(otherDatabase, ExistingData::Diverged);
    case FollowStep::MoveDataAsideAndClone:
        return takeBaseBackup(otherDatabase, ExistingData::UnrelatedDatabase);
    case FollowStep::AwaitOperator:
        return reportRepairProblem({u"%1 holds a database in use, and not that of %2"_s.arg(
                                        m_dataDirectory.path(), m_topology.master),
            u"it is left alone. Save what you need of it; 'clustd rebuild' here sets it aside "
            u"and fetches the master's"_s});
    case FollowStep::StartReplica:
        return launchServer(ServerStartMode::Replica);
    case FollowStep::CompareWriteHistories:
        return queryRunningServerPosition(
            bindToCurrentStep([this, masterHistory](const std::optional<LocalDataPosition> &local) {
                if (local)
                    followMasterOrRepairReplica(*local, masterHistory);
                else
                    scheduleMasterPoll(kMasterPollRetryDelay);
            }));
    }
}

void PostgresqlDriver::followMasterOrRepairReplica(
    const LocalDataPosition &local, const WriteHistory &master)
{
    const HistoryComparisonResult step = compareWriteHistories({.localHistory = local.writeHistory,
        .localEndLsn = local.walEndLsn,
        .masterHistory = master,
        .recordedDivergenceLsn = m_persistentState.divergenceLsn(),
        .isJustRepaired
        = m_persistentState.recordedRole() == PersistentReplicationState::Role::RepairedReplica,
        .isStreaming = m_replicaLagMonitor.receiveStallDuration() < kStreamSilenceMax,
        .wasRewindAttempted = m_wasRewindAttempted});
    const bool discardsData = step.action == HistoryComparisonResult::ReplicaAction::Rewind
        || step.action == HistoryComparisonResult::ReplicaAction::Clone;
    if (discardsData && holdDataIfProtected(local))
        return;
    switch (step.action) {
    case HistoryComparisonResult::ReplicaAction::Follow:
        return startFollowingMaster(master);
    case HistoryComparisonResult::ReplicaAction::Wait:
        return scheduleMasterPoll(kMasterPollInterval);
    case HistoryComparisonResult::ReplicaAction::Clone:
        return takeBaseBackup(u"pg_rewind did not bring it back to the master's history"_s,
            BaseBackupJob::LocalDataState::Diverged);
    case HistoryComparisonResult::ReplicaAction::Rewind:
        return stopAndRepair(u"it has writes that the master does not have"_s, [this, step] {
            m_wasRewindAttempted = true;
            m_repair.startRewind({m_topology.host, masterConninfo()}, step.divergenceLsn);
        });
    }
}

/// Returns true if only an operator may discard the local data (D11). A running server then stays
/// up for read-only queries, without a connection to the primary.
/// @param local the position of the running server; without it, the state files are used
bool PostgresqlDriver::holdDataIfProtected(const std::optional<LocalDataPosition> &local)
{
    QString systemId;
    if (m_dataDirectory.hasData())
        systemId
            = m_controlData ? m_controlData->systemIdentifier : m_commitProtection.mark().systemId;
    if (m_commitProtection.checkDiscard({.localSystemId = systemId,
            .localHistory
            = local ? local->writeHistory : m_persistentState.writeHistoryForSystemId(systemId),
            .localEndLsn = local ? std::optional(local->walEndLsn) : std::nullopt,
            .masterHistory = m_masterWriteHistory}))
        return false;
    if (!std::exchange(m_followedMasterConninfo, {}).isEmpty())
        m_localSession.runQuery(
            u"ALTER SYSTEM SET primary_conninfo = ''; SELECT pg_reload_conf();"_s,
            config().timeouts.check, [](const auto &) {});
    m_replicaLagMonitor.setNotStreamingReason(
        u"its data have diverged; see the alarm commits-missing"_s);
    scheduleMasterPoll(kMasterPollInterval);
    return true;
}

/// Makes the local replica stream from the master. It first stores the master's write history on
/// disk. The replica acknowledges commits as soon as it streams, and in a later election it must
/// know which master wrote them.
void PostgresqlDriver::startFollowingMaster(const WriteHistory &master)
{
    if (!retryUnlessStored(m_persistentState.recordRoleAndHistory(
            PersistentReplicationState::Role::Replica, m_controlData->systemIdentifier, master)))
        return;
    m_inspectedDataPosition.reset();
    m_commitProtection.trackAsReplica(m_controlData->systemIdentifier, master.lastEntry(),
        makeToolChildSpec(
            psqlCommand(settings().binDirectory, masterConninfo() + u" dbname=postgres"_s)));
    recordMasterPort(m_masterPort);
    if (const Result<void> written = m_dataDirectory.writePasswordFile(m_topology.password);
        !written) {
        m_replicaLagMonitor.setNotStreamingReason(written.error().text());
        scheduleMasterPoll(kMasterPollInterval);
        return;
    }
    if (m_replicationSlotName.isEmpty())
        configureReplication({});
    else
        prepareReplicationSlots();
}

/// Returns the name of this replica's physical slot, or an empty string if it needs none. From
/// PostgreSQL 17, a replica needs such a slot to synchronize logical failover slots.
QString PostgresqlDriver::computeReplicationSlotName() const
{
    static const QRegularExpression invalidCharacters(u"[^a-z0-9]"_s);
    const bool hasSlots = m_dataDirectory.majorVersion() >= kSlotSyncVersionMin
        && loadServerConfig().value(u"wal_level"_s).toLower() == u"logical";
    return hasSlots ? truncateToIdentifierLength(
               u"clustd_"_s + scope().node.toLower().replace(invalidCharacters, u"_"_s))
                    : QString();
}

/// Creates this replica's slot on the master. Also drops the local slots that remain from this
/// server's time as primary. PostgreSQL cannot synchronize a failover slot from the master while an
/// unsynchronized local slot has the same name.
void PostgresqlDriver::prepareReplicationSlots()
{
    const Query<QStringList> query = queries::createSlotAndListFailoverSlots(m_replicationSlotName);
    m_sessionToMaster.runQuery(
        query, 5s, bindToCurrentStep([this](const Result<QStringList> &failoverSlots) {
            if (!failoverSlots) {
                m_replicaLagMonitor.setNotStreamingReason(failoverSlots.error().text());
                scheduleMasterPoll(kMasterPollInterval);
                return;
            }
            QStringList names{sqlLiteral({})};
            for (const QString &name : *failoverSlots)
                names += sqlLiteral(name);
            configureReplication(
                u"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT "
                u"active AND NOT synced AND (slot_name LIKE 'clustd\\_%' OR slot_name IN (%1)); "
                u"ALTER SYSTEM SET hot_standby_feedback = on; "
                u"ALTER SYSTEM SET sync_replication_slots = on; "_s.arg(names.join(u", "_s)));
        }));
}

/// @param extraSql statements to run before the replication settings are changed
void PostgresqlDriver::configureReplication(const QString &extraSql)
{
    // Set `synchronous_standby_names` while the server is still a replica. Even its first commit
    // after a promotion then waits for the other replicas.
    const QString names = SynchronousStandbys::formatStandbyNames(m_synchronousCommitRule);
    const QString rule
        = names.isEmpty() ? QString() : SynchronousStandbys::buildStandbyNamesSql(names);
    // Reload the settings in the same query, so that streaming starts without delay. Synchronous
    // commits on the master may be blocked until this replica streams.
    m_localSession.runQuery(extraSql
            + u"ALTER SYSTEM SET primary_slot_name = '%1'; ALTER SYSTEM SET primary_conninfo = %2; "
              u"SELECT pg_reload_conf(); "_s.arg(
                  m_replicationSlotName, sqlLiteral(replicationConninfo(scope().node)))
            + rule,
        config().timeouts.check,
        bindToCurrentStep([this, names, address = masterConninfo(),
                              token = m_topology.fencingToken](const Result<QStringList> &result) {
            if (!result) {
                scheduleMasterPoll(kMasterPollRetryDelay);
                return;
            }
            m_followedMasterConninfo = address;
            m_followedMasterTerm = token;
            if (!names.isEmpty())
                m_appliedStandbyNames = names;
            m_wasRewindAttempted = false;
            m_sessionToMaster.close({}); // Free the connection slot on the master.
            qCInfo(lcDrivers).noquote()
                << u"%1: replicates from %2"_s.arg(config().name, m_topology.master);
            reportRepairProblem({});
            syncSlotsAndSettingsFromPrimary();
            scheduleMasterPoll(kMasterPollInterval);
        }));
}

/// Finds out why a configured replica receives no WAL. If the master refuses a replication
/// connection, its error is reported. If it has removed the needed WAL, a base backup is taken.
void PostgresqlDriver::diagnoseStalledStream()
{
    const ChildSpec spec = makeToolChildSpec({settings().binDirectory + u"/psql"_s, u"-XAtqw"_s,
        u"-d"_s, masterConninfo() + u" replication=true connect_timeout=2"_s, u"-c"_s,
        u"IDENTIFY_SYSTEM"_s});
    if (m_onlineToolRunner.isRunning()) {
        scheduleMasterPoll(kMasterPollInterval);
        return;
    }
    m_onlineToolRunner.start(
        spec, u"psql"_s, 10s, bindToCurrentStep([this](const Result<QStringList> &lines) {
            if (!lines) {
                m_replicaLagMonitor.setNotStreamingReason(lines.error().text());
                scheduleMasterPoll(kMasterPollInterval);
                return;
            }
            queryRunningServerPosition(
                bindToCurrentStep([this](const std::optional<LocalDataPosition> &local) {
                    if (!local) {
                        scheduleMasterPoll(kMasterPollRetryDelay);
                        return;
                    }
                    const WalFile next{0,
                        local->walEndLsn / m_controlData->walSegmentSize
                            * m_controlData->walSegmentSize,
                        m_controlData->walSegmentSize};
                    const Query<bool> query = queries::hasWalFile(next.name().right(16));
                    m_sessionToMaster.runQuery(
                        query, 5s, bindToCurrentStep([this](const Result<bool> &hasWal) {
                            const bool isWaitingForArchive
                                = !loadServerConfig().value(u"restore_command"_s).isEmpty()
                                && m_replicaLagMonitor.receiveStallDuration()
                                    < kRestoreCommandWaitMax;
                            if (hasWal && !*hasWal && !isWaitingForArchive)
                                takeBaseBackup(
                                    u"the master does not have the WAL that it needs next"_s,
                                    BaseBackupJob::LocalDataState::MissingOrBehind);
                            else
                                verifyReplicationSettings();
                        }));
                }));
        }));
}

/// Checks the replication settings of the local server, which an operator may have reset.
void PostgresqlDriver::verifyReplicationSettings()
{
    m_localSession.runQuery(
        queries::doSettingsMatch({{u"primary_slot_name"_s, m_replicationSlotName},
            {u"primary_conninfo"_s, replicationConninfo(scope().node)}}),
        config().timeouts.check, bindToCurrentStep([this](const Result<bool> &isConfigured) {
            // Configure replication again if the settings were changed. Also do so if the replica
            // uses a slot, which may have to be created again. The master drops the slot of a
            // replica that stays disconnected for a long time.
            if ((isConfigured && !*isConfigured) || !m_replicationSlotName.isEmpty())
                m_followedMasterConninfo.clear();
            scheduleMasterPoll(kMasterPollInterval);
        }));
}

// ---- Repair

/// Handles a replica that someone has promoted without clustd. It is restarted as a replica, so
/// that there is no second primary. While the cluster is paused, only an alarm is raised.
void PostgresqlDriver::onUnexpectedPromotion()
{
    if (isPaused()) {
        Q_EMIT alarmed(u"second-primary"_s,
            u"somebody has promoted the replica here, and it is accepting writes, which will be "
            u"DISCARDED -> clustd makes it a replica again when the pause ends"_s);
        return;
    }
    restartServer(u"somebody has promoted the replica here"_s);
    Q_EMIT alarmed(u"second-primary"_s, {});
}

/// Schedules a restart of the replica. The delay grows with this machine's index in the list of
/// machines, so that the replicas do not all restart at the same moment.
void PostgresqlDriver::scheduleStaggeredRestart(const QString &why)
{
    const auto turn = std::max<qsizetype>(m_topology.machines.indexOf(scope().node), 0);
    QTimer::singleShot(turn * kMasterPollInterval, this,
        bindToCurrentStep([this, why] { restartIfAllReplicasAreStreaming(why); }));
}

/// Restarts this replica only if all replicas are streaming. If a bad setting makes restarts fail,
/// this check keeps the remaining replicas running.
void PostgresqlDriver::restartIfAllReplicasAreStreaming(const QString &why)
{
    if (m_step != Step::RunningAsReplica || isPaused() || m_topology.master.isEmpty())
        return;
    m_sessionToMaster.runQuery(queries::areAllReplicasStreaming(m_topology.machines), 5s,
        bindToCurrentStep([this, why](const Result<bool> &areAllStreaming) {
            if (areAllStreaming && *areAllStreaming)
                restartServer(why);
            else
                m_sessionToMaster.close({});
        }));
}

/// Stops the server, then decides again how to start it.
void PostgresqlDriver::restartServer(const QString &why)
{
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 -> restart it as a replica"_s.arg(config().name, why);
    stopMonitorsAndCloseSessions();
    setStep(Step::Repairing);
    ExecDriver::stop(
        m_activation, beginBlockingOperation([this](const Outcome &) { prepareStart(); }));
}

/// Stops the server and then repairs its data directory.
/// @param what the reason for the repair, which is logged and shown in an alarm
/// @param repair starts the repair once the server is down; onRepairFinished() is called at its end
void PostgresqlDriver::stopAndRepair(const QString &what, const Continuation &repair)
{
    const auto stop = [this, what, repair] {
        qCWarning(lcDrivers).noquote()
            << u"%1: %2 -> repair the replica"_s.arg(config().name, what);
        reportRepairProblem({what});
        stopMonitorsAndCloseSessions();
        setStep(Step::Repairing);
        ExecDriver::stop(
            m_activation, beginBlockingOperation([repair](const Outcome &) { repair(); }));
    };
    if (m_step != Step::RunningAsReplica) {
        if (!retryUnlessStored(checkForReplacedData()))
            return;
        // A machine that never had data has acknowledged no commits, so it votes with an empty
        // position during the repair.
        if (m_persistentState.hasEverHadData()
            || retryUnlessStored(m_persistentState.recordPositionBeforeRepair({})))
            stop();
        return;
    }
    // Save the current WAL position. The machine votes with the saved position until the repaired
    // replica has caught up (D5).
    queryRunningServerPosition(
        bindToCurrentStep([this, stop](const std::optional<LocalDataPosition> &position) {
            if (!position) {
                scheduleMasterPoll(kMasterPollRetryDelay);
                return;
            }
            if (retryUnlessStored(
                    m_persistentState.recordPositionBeforeRepair(toReportedPosition(*position))))
                stop();
        }));
}

void PostgresqlDriver::takeBaseBackup(
    const QString &why, BaseBackupJob::LocalDataState existingData)
{
    stopAndRepair(why, [this, existingData] {
        m_isRebuildRequested = false;
        m_repair.startBaseBackup({m_topology.host, masterConninfo()}, existingData);
    });
}

/// Requests a new base backup. A base backup that is in progress starts over.
void PostgresqlDriver::requestReplicaRebuild()
{
    if (m_step == Step::RunningAsPrimary || m_step == Step::Promoting)
        return;
    m_isRebuildRequested = true;
    if (m_repair.isRunning()) {
        m_repair.cancel();
    } else if (m_step == Step::Launching) {
        // The server is still starting, and may wait forever for WAL that no longer exists. Abort
        // that start. Mark the data as unusable, so that a base backup replaces them.
        if (retryUnlessStored(m_persistentState.markDataUnusable()))
            abortBlockingWork();
    } else {
        scheduleMasterPoll(0ms);
    }
}

/// Continues after a repair. If the driver received a command such as stop during the repair, that
/// command runs now. Otherwise the server starts, provided that its data are usable.
void PostgresqlDriver::onRepairFinished(bool isRepaired)
{
    if (isRepaired) {
        m_persistentState.recordFinishedRepair(m_masterSystemId, m_masterWriteHistory);
        m_primarySettingsSync.recordAutoConfBaseline(m_topology.master);
        m_inspectedDataPosition.reset();
    }
    if (m_queuedAction)
        runQueuedAction();
    else if (hasUsableData())
        prepareStart();
    else {
        setStep(Step::StoppedOrFailed);
        scheduleMasterPoll(0ms);
    }
}

void PostgresqlDriver::reportRepairProblem(const RepairProblem &problem)
{
    Q_EMIT alarmed(u"replica-not-whole"_s, problem.alarmText());
}

} // namespace clustd::drivers
