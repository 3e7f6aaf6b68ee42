#include "drivers/postgresql/follower.h"

#include "drivers/postgresql/follow_step.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kDisconnectPollDelayMax = 200ms;
/// If no WAL stream is seen for this long, the driver looks for the cause on the master.
constexpr Duration kStreamSilenceMax = 2s;
const QString kClearSourceSql
    = u"ALTER SYSTEM SET primary_conninfo = ''; SELECT pg_reload_conf();"_s;

} // namespace

Follower::Follower(Driver &driver, ServerControl &control, ActionQueue &actions,
    LocalServer &server, DatabaseState &database, PersistentReplicationState &persistentState,
    CommitProtection &commitProtection, SynchronousStandbys &standbys, const Topology &topology,
    const SqlSession::Factory &newSession)
    : AlarmSource(&driver)
    , m_driver(driver)
    , m_control(control)
    , m_actions(actions)
    , m_server(server)
    , m_database(database)
    , m_persistentState(persistentState)
    , m_commitProtection(commitProtection)
    , m_standbys(standbys)
    , m_topology(topology)
    , m_sessionToMaster(*newSession(this))
    , m_pollSessionToMaster(*newSession(this))
    , m_masterPortFile(driver.scope(), server.driverName(), u"port"_s)
    , m_masterPort(server.settings().port)
    , m_pendingMasterStateQuery(this)
    , m_masterPollTimer(this)
    , m_replicaLagMonitor(server.machine(), server.settings().maxLagBytes, this)
    , m_blockingQueryTerminator(server.session(), this)
    , m_thirdPartySlotMonitor(server.slowSession(), driver.scope(), server.driverName(), this)
    , m_primarySettingsSync(
          server.slowSession(), server.directory(), driver.scope(), server.driverName(), this)
    , m_repair(
          server.settings(), server.directory(), persistentState, m_sessionToMaster,
          [this](const QStringList &argv) { return m_server.toolSpec(argv); }, driver.scope(),
          server.driverName(), this)
    , m_masterProbe(
          newSession, [this] { return needsMasterProbe(); }, this)
{
    connect(&m_masterProbe, &MasterProbe::primaryAnswered, this, &Follower::recordVoteBound);
    connect(
        &m_masterProbe, &MasterProbe::primaryLost, this, &Follower::cancelRepairIfDataAreIntact);
    m_masterPollTimer.setSingleShot(true);
    connect(&m_masterPollTimer, &QTimer::timeout, this, &Follower::pollMaster);
    connect(&m_replicaLagMonitor, &ReplicaLagMonitor::lagChanged, &driver, &Driver::rowChanged);
    connect(&m_repair, &ReplicaRepair::ended, this, &Follower::onRepairFinished);
    connect(&m_thirdPartySlotMonitor, &ThirdPartySlotMonitor::slotsAtRiskChanged, &driver,
        &Driver::rowChanged);
    connect(&m_repair, &ReplicaRepair::progressChanged, &driver, &Driver::rowChanged);
    connect(&m_repair, &ReplicaRepair::problemOccurred, this, &Follower::reportRepairProblem);
}

void Follower::setEnabled(bool isEnabled)
{
    m_isEnabled = isEnabled;
    if (!isEnabled)
        m_masterProbe.stop();
    else if (m_actions.step() == Step::StoppedOrFailed)
        m_masterProbe.start();
}

void Follower::onStepChanged()
{
    if (m_actions.isServerUp())
        m_masterProbe.stop();
    else if (m_isEnabled && m_actions.step() == Step::InspectingDataDirectory)
        m_masterProbe.start();
}

void Follower::onMasterChanged()
{
    pointSessionsAtMaster();
    if (m_actions.step() == Step::RunningAsReplica && m_standbys.rule().isSynchronous()
        && m_topology.master != m_server.machine())
        m_blockingQueryTerminator.startPolling(m_topology.host);
    m_wasRewindAttempted = false;
    if (m_repair.isRunning() && m_topology.master != m_server.machine())
        m_repair.setMasterEndpoint(masterEndpoint());
    scheduleMasterPoll(0ms);
}

void Follower::recordProgress(const queries::ReplicationProgress &row)
{
    const bool isPaused = row.isReplayPaused;
    const bool isInConflict = row.isReplayBlocked;
    ReplicaLagMonitor::WalProgress progress{row.isReplica, row.isStreaming, row.receivedPosition,
        row.replayedPosition, row.primaryWalEnd, {}, row.hasApplyDelay};
    if (isPaused)
        progress.replayBlockedReason
            = u"WAL replay is paused here, so a failover to this machine would be slow. To fix: "
              u"run SELECT pg_wal_replay_resume()"_s;
    else if (isInConflict)
        progress.replayBlockedReason
            = u"a query is blocking WAL replay here; a switchover to this machine would "
              u"terminate the query"_s;
    m_replicaLagMonitor.recordProgress(progress);
    // A replica with foreign WAL cannot replay what it receives, if it receives anything.
    if (!row.isStreaming || row.replayedPosition != row.receivedPosition)
        compareAgainIfWalIsForeign();
    if (progress.isStreaming && progress.primaryWalEnd > 0)
        m_repair.recordReplicaStreaming();
    if (m_actions.step() == Step::RunningAsReplica && m_standbys.rule().isSynchronous()
        && (isInConflict || isPaused))
        m_blockingQueryTerminator.startPolling(m_topology.host);
}

void Follower::compareAgainIfWalIsForeign()
{
    if (m_actions.step() != Step::RunningAsReplica || followedTerm() != m_topology.fencingToken)
        return;
    m_database.queryPosition(
        m_actions.bindToStep([this](const std::optional<LocalDataPosition> &local) {
            if (local && local->origin == WalOrigin::Foreign
                && !std::exchange(m_mustReconfigure, true))
                scheduleMasterPoll(0ms);
        }));
}

void Follower::stopFollowing()
{
    m_followedMasterConninfo.clear();
    m_sourceMachine.clear();
    m_masterPollTimer.stop();
    m_replicaLagMonitor.clearLagAndAlarms();
    m_blockingQueryTerminator.stopPolling();
    m_thirdPartySlotMonitor.clearAlarms();
    m_primarySettingsSync.stop();
}

void Follower::stopHelperProcesses()
{
    // Each session with the remote master runs a psql process on this machine. End those processes,
    // so that they are not mistaken for leftover processes of the local server.
    m_sessionToMaster.close(u"the server here has stopped"_s);
    m_pollSessionToMaster.close(u"the server here has stopped"_s);
    m_masterProbe.session().close(u"the server here has stopped"_s);
    m_repair.cancelOldDataCleanup();
}

void Follower::onPromoted()
{
    stopFollowing();
    reportRepairProblem({});
}

std::optional<Term> Follower::followedTerm() const
{
    return m_followedMasterConninfo == masterConninfo() ? std::optional(m_followedMasterTerm)
                                                        : std::nullopt;
}

/// Polls the replication slots that other programs have created on the primary, and raises an alarm
/// if one is lost or unused. The primary polls itself. A replica also creates local copies of the
/// physical slots, and copies the primary's ALTER SYSTEM changes.
void Follower::syncSlotsAndSettingsFromPrimary()
{
    // Skip this poll if the disk is slow, because reading files would block this thread.
    if (m_server.disk().pendingWriteAge() > 1s)
        return;
    if (m_actions.step() == Step::RunningAsPrimary)
        m_thirdPartySlotMonitor.syncFromPrimary(m_server.machine(), m_server.slowSession());
    const bool isFollowing = followedTerm() == m_topology.fencingToken;
    if (m_actions.step() != Step::RunningAsReplica || !isFollowing
        || !m_pollSessionToMaster.isIdle())
        return;
    m_thirdPartySlotMonitor.syncFromPrimary(m_topology.master, m_pollSessionToMaster);
    m_primarySettingsSync.syncFromPrimary(m_topology.master, m_pollSessionToMaster);
    // Queue an empty query, whose callback runs after the queries above have finished. The callback
    // closes the session, to free a connection on the master.
    m_pollSessionToMaster.runQuery(QString(), 5s, [this](const auto &) {
        if (m_pollSessionToMaster.isIdle())
            m_pollSessionToMaster.close({});
    });
}

void Follower::pointSessionsAtMaster()
{
    const ChildSpec psql = m_server.psqlSpec(masterConninfo());
    m_sessionToMaster.setPsqlCommand(psql);
    m_pollSessionToMaster.setPsqlCommand(psql);
    m_masterProbe.session().setPsqlCommand(psql);
}

/// Switches to the other port on which the master's PostgreSQL may listen. The two candidates are:
/// - the port of the local server;
/// - the port on which a primary was last reached.
/// They can differ after a major upgrade on Debian. The replica's new server gets the next free
/// port, while the upgraded primary keeps its old port.
void Follower::tryOtherPortOfMaster()
{
    const quint16 recorded = m_masterPortFile.readAll().toUShort();
    m_masterPort = m_masterPort == m_server.settings().port && recorded != 0
        ? recorded
        : m_server.settings().port;
    pointSessionsAtMaster();
}

void Follower::recordMasterPort(quint16 port)
{
    if (m_masterPortFile.readAll().toUShort() != port)
        m_masterPortFile.writeOrWarn(QByteArray::number(port));
}

ReplicaRepair::MasterEndpoint Follower::masterEndpoint() const
{
    return {m_topology.host, masterConninfo(), m_masterWriteHistory};
}

QString Follower::masterConninfo() const
{
    return u"host=%1 port=%2 user=clustd %3"_s.arg(m_topology.host)
        .arg(m_masterPort)
        .arg(m_server.settings().extraConninfo)
        .trimmed();
}

/// Builds the connection string for streaming replication. Its timeouts are short, because a
/// primary that shuts down waits for its replicas and must not wait long for an unresponsive one.
/// The primary needs its own `tcp_user_timeout`: a terminated WAL sender ignores
/// `wal_sender_timeout` while it writes its error message to a full socket.
QString Follower::replicationConninfo(const QString &name) const
{
    return u"%1 passfile='%2' application_name=%3 connect_timeout=2 tcp_user_timeout=3000 "
           u"dbname=postgres options='-c wal_sender_timeout=5000 -c tcp_user_timeout=5000'"_s.arg(
               masterConninfo(), m_server.passwordFile().path(), name);
}

QString Follower::beginRepairStream()
{
    m_sourceMachine = m_topology.master;
    return replicationConninfo(u"clustd-mending"_s);
}

void Follower::retryBecause(const QString &reason)
{
    m_replicaLagMonitor.setNotStreamingReason(reason);
    scheduleMasterPoll(kMasterPollInterval);
}

bool Follower::retryUnlessStored(const Result<void> &stored)
{
    if (!stored) {
        retryBecause(stored.error().text());
        reportRepairProblem(RepairProblem::fromError(stored.error()));
    }
    return stored.has_value();
}

/// Queries the master to decide how to follow it. No query is sent if this machine is the master,
/// is busy with a start or a repair, or is already streaming with the current password.
void Follower::pollMaster()
{
    const bool shouldFollow = !m_topology.master.isEmpty()
        && m_topology.master != m_server.machine() && m_isEnabled && !m_repair.isRunning();
    const bool canFollow = m_actions.step() == Step::RunningAsReplica
        || (m_actions.step() == Step::StoppedUntilMasterKnown && !m_actions.isBlocked())
        || (m_actions.step() == Step::StoppedOrFailed
            && (!m_database.hasUsableData() || m_isRebuildRequested));
    if (!shouldFollow || !canFollow || !m_server.settings().pathValidationError().isEmpty())
        return;
    if (m_server.disk().isDiskHung()) { // Any statement on the local server would hang too.
        retryBecause(m_server.disk().hangDescription());
        return;
    }
    const bool isFollowing = m_actions.step() == Step::RunningAsReplica
        && followedTerm() == m_topology.fencingToken && !m_isRebuildRequested;
    const bool isConfigured
        = isFollowing && m_replicationPassword == m_topology.password && !m_mustReconfigure;
    if (isConfigured && m_replicaLagMonitor.receiveStallDuration() < kStreamSilenceMax)
        return scheduleMasterPoll(kMasterPollInterval);
    m_pendingMasterStateQuery.forget();
    m_sessionToMaster.runQuery(queries::masterServerState(), 5s,
        m_actions.bindToStep(m_pendingMasterStateQuery.whileOn(
            [this, isFollowing, isConfigured](const Result<queries::MasterServerState> &state) {
                if (!state)
                    m_replicaLagMonitor.setNotStreamingReason(state.error().text());
                if (!state && !isFollowing)
                    tryOtherPortOfMaster();
                if (!state || !state->isPromoted)
                    scheduleMasterPoll(state ? kMasterPollRetryDelay : kMasterPollInterval);
                // The diagnosis may replace the data, so it needs the history that was compared.
                else if (isConfigured && state->writeHistory == m_masterWriteHistory)
                    diagnoseStalledStream();
                else
                    decideHowToFollowMaster(*state);
            })));
}

void Follower::decideHowToFollowMaster(const queries::MasterServerState &master)
{
    const WriteHistory masterHistory = master.writeHistory;
    // Retry shortly if the master is promoted but has not yet added its own term to the write
    // history.
    if (masterHistory.lastEntryTerm() != m_topology.fencingToken)
        return scheduleMasterPoll(kMasterPollRetryDelay);
    m_masterWriteHistory = masterHistory;
    m_masterSystemId = master.systemIdentifier;
    m_masterWalEnd = master.flushedPosition;
    if (!retryUnlessStored(m_persistentState.limitPositionBeforeRepairTo(
            {masterHistory.lastEntryTerm(), master.flushedPosition})))
        return;
    using DatabaseKind = FollowDecisionInputs::ManagementState;
    const DatabaseKind surveyed = !m_database.wasFoundInUse()
        ? DatabaseKind::NeverManagedEmpty
        : DatabaseKind::NeverManagedWithUserData;
    const std::optional<DataAbsence> absence = m_database.findAbsence();
    const FollowDecisionInputs facts{.isRebuildRequested
        = m_isRebuildRequested || m_persistentState.isDataReplacementRequested(),
        .hasUsableData = !absence && m_database.hasUsableData(),
        .isUnrelatedDatabase
        = m_database.controlData() && m_database.systemId() != m_masterSystemId,
        .managementState = m_database.isNewToClustd() ? surveyed : DatabaseKind::Managed,
        .isMasterChosenByOperator = m_topology.didOperatorChooseMasterDatabase,
        .isServerStartDeferred = m_actions.step() == Step::StoppedUntilMasterKnown};
    using ExistingData = BaseBackupJob::LocalDataState;
    const QString otherDatabase
        = u"the local database is unrelated to the master's, and will be replaced with a "
          u"base backup"_s;
    const FollowStep step = decideFollowStep(facts);
    if (absence && absence->isVolumeMissing && !facts.isRebuildRequested)
        return retryBecause(absence->problem.description);
    // The data have appeared during the query. The driver decides whether to start on them.
    if (m_actions.step() == Step::StoppedOrFailed && facts.hasUsableData
        && !facts.isRebuildRequested)
        return;
    const bool replacesDataUnasked = step == FollowStep::CloneBecauseNoUsableData
        || step == FollowStep::CloneBecauseDatabaseEmpty
        || step == FollowStep::MoveDataAsideAndClone;
    if (replacesDataUnasked && holdDataIfProtected(std::nullopt))
        return;
    switch (step) {
    case FollowStep::CloneOnRequest:
        m_commitProtection.recordConsent();
        return takeBaseBackup(m_isRebuildRequested
                ? u"an operator has asked to replace the local data with a base backup"_s
                : u"this machine has joined the cluster, and needs a base backup"_s,
            ExistingData::Diverged);
    case FollowStep::CloneBecauseNoUsableData:
        return takeBaseBackup(u"this machine has no usable data, and needs a base backup"_s,
            absence ? ExistingData::Absent : ExistingData::MissingOrBehind);
    case FollowStep::CloneBecauseDatabaseEmpty:
        return takeBaseBackup(otherDatabase, ExistingData::Diverged);
    case FollowStep::MoveDataAsideAndClone:
        return takeBaseBackup(otherDatabase, ExistingData::UnrelatedDatabase);
    case FollowStep::AwaitOperator:
        return reportRepairProblem(
            {u"%1 holds a database in use that is unrelated to the database on %2"_s.arg(
                 m_server.directory().path(), m_topology.master),
                u"back up what you need from it, then run 'clustd rebuild' here to replace it "
                u"with the master's database"_s});
    case FollowStep::StartReplica:
        return m_control.launchServer(ServerStartMode::Replica);
    case FollowStep::CompareWriteHistories:
        return m_database.queryPosition(m_actions.bindToStep(
            [this, masterHistory](const std::optional<LocalDataPosition> &local) {
                if (local && local->origin != WalOrigin::Unverified)
                    followMasterOrRepairReplica(*local, masterHistory);
                else
                    scheduleMasterPoll(kMasterPollRetryDelay);
            }));
    }
}

bool Follower::hasFormerSource() const
{
    return !m_sourceMachine.isEmpty() && m_sourceMachine != m_topology.master;
}

/// Ends the stream from a former master, and then repeats the comparison. A former master that
/// runs as a replica still sends its last WAL. If that arrived after the comparison of the write
/// histories, this replica would attribute it to the current master, and could win an election.
void Follower::disconnectFromFormerSource()
{
    const auto onReceiver = [this](const Result<bool> &hasReceiver) {
        if (hasReceiver && !*hasReceiver && hasFormerSource())
            m_sourceMachine.clear();
        if (hasFormerSource())
            awaitDisconnection();
        else
            scheduleMasterPoll(0ms);
    };
    m_server.query(queries::doSettingsMatch({{u"primary_conninfo"_s, {}}}),
        m_actions.bindToStep([this, onReceiver](const Result<bool> &isCleared) {
            if (isCleared && *isCleared)
                return m_server.query(queries::hasWalReceiver(), m_actions.bindToStep(onReceiver));
            if (hasFormerSource())
                m_server.execute(kClearSourceSql);
            awaitDisconnection();
        }));
}

/// The WAL receiver ends only when the replay has caught up with it, which can take long.
void Follower::awaitDisconnection()
{
    m_disconnectPollDelay
        = std::min(m_disconnectPollDelay + kMasterPollRetryDelay, kDisconnectPollDelayMax);
    scheduleMasterPoll(m_disconnectPollDelay);
}

void Follower::followMasterOrRepairReplica(
    const LocalDataPosition &local, const WriteHistory &master)
{
    // The master may have changed while the local position was being read.
    if (master.lastEntryTerm() != m_topology.fencingToken)
        return scheduleMasterPoll(kMasterPollRetryDelay);
    // The stream from a re-elected master may have resumed since the last health check.
    const bool isSourceUnchanged = followedTerm().has_value();
    const bool isFirstComparison
        = std::exchange(m_comparedTerm, m_topology.fencingToken) != m_topology.fencingToken;
    const HistoryComparisonResult step = compareWriteHistories({.localHistory = local.writeHistory,
        .localEndLsn = local.walEndLsn,
        .masterHistory = master,
        .recordedDivergenceLsn = m_persistentState.divergenceLsn(),
        .isJustRepaired
        = m_persistentState.recordedRole() == PersistentReplicationState::Role::RepairedReplica,
        .isStreaming = (isSourceUnchanged && isFirstComparison)
            || m_replicaLagMonitor.receiveStallDuration() < kStreamSilenceMax,
        .wasRewindAttempted = m_wasRewindAttempted,
        .evidence = local.evidence,
        .isSourceUnchanged = isSourceUnchanged});
    const bool discardsData = step.action == HistoryComparisonResult::ReplicaAction::Rewind
        || step.action == HistoryComparisonResult::ReplicaAction::Clone;
    if (discardsData && holdDataIfProtected(local))
        return;
    switch (step.action) {
    case HistoryComparisonResult::ReplicaAction::Follow:
        return hasFormerSource() ? disconnectFromFormerSource() : startFollowingMaster(master);
    case HistoryComparisonResult::ReplicaAction::Wait:
        return scheduleMasterPoll(kMasterPollInterval);
    case HistoryComparisonResult::ReplicaAction::Clone:
        return takeBaseBackup(
            u"the replica still diverges after pg_rewind, so a base backup will replace its "
            u"data"_s,
            BaseBackupJob::LocalDataState::Diverged);
    case HistoryComparisonResult::ReplicaAction::Rewind:
        return stopAndRepair(
            u"this replica has writes that the master does not have, which will be discarded"_s,
            [this, step] {
                m_wasRewindAttempted = true;
                m_repair.startRewind(masterEndpoint(), step.divergenceLsn);
            });
    }
}

/// Returns true if only an operator may discard the local data (D11). A running server then stays
/// up for read-only queries, without a connection to the primary.
/// @param local the position of the running server; without it, the state files are used
bool Follower::holdDataIfProtected(const std::optional<LocalDataPosition> &local)
{
    QString localId;
    if (m_server.directory().hasData())
        localId
            = m_database.controlData() ? m_database.systemId() : m_commitProtection.mark().systemId;
    if (m_commitProtection.checkDiscard({.localSystemId = localId,
            .localHistory
            = local ? local->writeHistory : m_persistentState.writeHistoryForSystemId(localId),
            .localEndLsn = local ? std::optional(local->walEndLsn) : std::nullopt,
            .masterHistory = m_masterWriteHistory,
            .lagBytesMax = m_server.settings().maxLagBytes}))
        return false;
    if (!std::exchange(m_followedMasterConninfo, {}).isEmpty())
        m_server.execute(kClearSourceSql);
    retryBecause(u"its data have diverged; see the alarm commits-missing"_s);
    return true;
}

/// Makes the local replica stream from the master. It first stores the master's write history on
/// disk. The replica acknowledges commits as soon as it streams, and in a later election it must
/// know which master wrote them.
void Follower::startFollowingMaster(const WriteHistory &master)
{
    if (!retryUnlessStored(m_persistentState.recordRoleAndHistory(
            PersistentReplicationState::Role::Replica, m_database.systemId(), master)))
        return;
    m_database.forgetInspection();
    if (m_database.pinnedTimeline())
        return m_control.restartServer(
            u"the data agree with the master's, so the server may leave its own timeline"_s);
    m_commitProtection.trackAsReplica(
        m_database.systemId(), master.lastEntry(), m_server.psqlSpec(masterConninfo()));
    recordMasterPort(m_masterPort);
    if (const Result<void> written = m_server.passwordFile().write(m_topology.password); !written)
        return retryBecause(written.error().text());
    m_replicationPassword = m_topology.password;
    if (m_replicationSlotName.isEmpty())
        configureReplication({});
    else
        prepareReplicationSlots();
}

} // namespace clustd::drivers
