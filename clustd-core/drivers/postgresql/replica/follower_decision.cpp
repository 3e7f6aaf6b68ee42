// Compares the local data with the master's, and decides whether to follow, repair or hold them.

#include "drivers/postgresql/replica/follow_step.h"
#include "drivers/postgresql/replica/follower.h"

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
    const int majorVersion = absence ? 0 : m_server.directory().majorVersion();
    const FollowDecisionInputs facts{.isRebuildRequested
        = m_isRebuildRequested || m_persistentState.isDataReplacementRequested(),
        .hasUsableData = !absence && m_database.hasUsableData(),
        .isUnrelatedDatabase
        = m_database.controlData() && m_database.systemId() != m_masterSystemId,
        .managementState = m_database.isNewToClustd() ? surveyed : DatabaseKind::Managed,
        .isMasterChosenByOperator = m_topology.didOperatorChooseMasterDatabase,
        .isServerStartDeferred = m_actions.step() == Step::StoppedUntilMasterKnown,
        .hasOtherMajorVersion = majorVersion != 0 && majorVersion != master.majorVersion};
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
    case FollowStep::AwaitSameVersion:
        return reportRepairProblem(
            {u"%1 holds data of PostgreSQL %2, but the primary on %3 runs version %4"_s.arg(
                 m_server.directory().path(), QString::number(majorVersion), m_topology.master,
                 QString::number(master.majorVersion)),
                u"name version %1 in this machine's configuration"_s.arg(master.majorVersion)});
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
    if (const std::optional<quint32> pinned = m_database.pinnedTimeline();
        pinned && pinned != m_database.findSupersededMasterTimeline())
        return leavePinnedTimeline(*pinned);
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
