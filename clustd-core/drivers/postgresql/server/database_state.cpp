#include "drivers/postgresql/server/database_state.h"

#include "drivers/postgresql/server/voting_position.h"
#include "election/absent_data.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kWalDumpTimeout = 10min;
constexpr Duration kRestartpointTimeout = 1h;

} // namespace

DatabaseState::DatabaseState(LocalServer &server, PersistentReplicationState &persistentState,
    ActionQueue &actions, ServerControl &control, const Activation &activation,
    const Topology &topology, std::function<std::optional<Term>()> followedTerm)
    : m_server(server)
    , m_persistentState(persistentState)
    , m_actions(actions)
    , m_control(control)
    , m_activation(activation)
    , m_topology(topology)
    , m_followedTerm(std::move(followedTerm))
{
}

Result<void> DatabaseState::recordControlData(const ControlData &control)
{
    m_controlData = control;
    m_pinnedTimeline.reset();
    m_walEndBeforeServerStart.reset();
    if (m_server.directory().isPointInTimeRecoveryPending() || needsSingleUserInspection())
        return {};
    return detectManualPromotion();
}

void DatabaseState::recordInspection(const queries::DatabaseInspection &found)
{
    m_inspectedDataPosition = LocalDataPosition{found.writeHistory, 0};
    m_systemIdIfNotEmpty = found.hasUserData || found.writeHistory.lastEntryTerm() != Term{}
        ? systemId().toULongLong()
        : 0;
}

void DatabaseState::recordLaunch(ServerStartMode as)
{
    m_pinnedTimeline.reset();
    if (as == ServerStartMode::Replica) {
        const std::optional<quint32> own = chooseTimelineToPin();
        m_pinnedTimeline = own ? own : findSupersededMasterTimeline();
    }
    m_replayPoint = {};
    m_wasServerLaunched = true;
    m_hasLastLaunchSucceeded = false;
}

void DatabaseState::recordSuccessfulLaunch()
{
    m_hasLastLaunchSucceeded = true;
    m_voteBound.recordServerStarted();
}

/// With a restore_command, a replica switches to the newest timeline in the archive before clustd
/// has compared the write histories. A server that has diverged then fails to start, or mixes both
/// timelines. Pinning costs a restart, so it is used only where a divergence is likely: for a
/// former primary, except after a switchover, and after a failed start.
std::optional<quint32> DatabaseState::chooseTimelineToPin() const
{
    using Role = PersistentReplicationState::Role;
    const Role role = m_persistentState.recordedRole();
    const bool mayHaveDiverged = role == Role::Primary
        ? !(m_hasLastLaunchSucceeded && m_controlData->isShutDownAsPrimary())
        : role != Role::Unknown && m_wasServerLaunched && !m_hasLastLaunchSucceeded;
    // A restored backup may need a later timeline to become consistent.
    if (!mayHaveDiverged || !m_server.directory().backupStartWalFile().isEmpty()
        || m_server.loadConfig().value(u"restore_command"_s).isEmpty())
        return {};
    return findOwnTimeline(m_server.directory(), *m_controlData);
}

std::optional<quint32> DatabaseState::findSupersededMasterTimeline() const
{
    const quint32 followed = recordedHistory().lastEntry().timeline;
    const std::vector<WalPoint> starts = readTimelineStarts(m_server.directory());
    if (starts.empty() || starts.back().timeline <= followed
        || m_server.loadConfig().value(u"restore_command"_s).isEmpty())
        return {};
    // The recorded history can be older than the data.
    const quint32 own = std::max({m_controlData->timeline, m_controlData->minRecoveryTimeline,
        findOwnTimeline(m_server.directory(), *m_controlData).value_or(0)});
    return own <= followed ? std::optional(followed) : std::nullopt;
}

void DatabaseState::removeUnusedTimelineHistories() const
{
    // A pinned server ignores the files, and findSupersededMasterTimeline() needs them.
    if (m_pinnedTimeline)
        return;
    // The archive may have an abandoned timeline, but not yet the master's later one.
    const auto isOfAnotherMaster = [this](const WalPoint &start) {
        return start.timeline > m_controlData->timeline
            && recordedHistory().hasRivalTimeline(start);
    };
    const bool keepsMastersFiles = !m_server.loadConfig().value(u"restore_command"_s).isEmpty()
        && std::ranges::none_of(readTimelineStarts(m_server.directory()), isOfAnotherMaster);
    m_server.directory().removeUnusedTimelineHistories(std::max(
        m_controlData->timeline, keepsMastersFiles ? recordedHistory().lastEntry().timeline : 0));
}

/// Whether the database must be inspected in single-user mode before it starts. That is the case if
/// clustd has never run it and it is not a standby, for example after pg_upgrade.
bool DatabaseState::needsSingleUserInspection() const
{
    return !m_persistentState.isManagedSystemId(systemId()) && !m_inspectedDataPosition
        && !m_server.directory().hasStandbySignal();
}

StartDecisionInputs DatabaseState::collectStartDecisionInputs(bool mayLackSuccessor) const
{
    using DataState = StartDecisionInputs::DataState;
    using MasterLocation = StartDecisionInputs::MasterLocation;
    const Term written = recordedHistory().lastEntryTerm();
    const bool isUntouched
        = !m_server.directory().hasStandbySignal() && !m_persistentState.positionBeforeRepair();
    DataState dataState = DataState::Replica;
    if (m_server.directory().isPointInTimeRecoveryPending())
        dataState = DataState::RestoredBackup;
    else if (needsSingleUserInspection())
        dataState = DataState::NotInspected;
    else if (isUntouched
        && m_persistentState.recordedRole() == PersistentReplicationState::Role::Primary
        && written != Term{})
        dataState = written == m_activation.token ? DataState::PrimaryInCurrentTenure
                                                  : DataState::PrimaryInEarlierTenure;
    else if (isUntouched && m_inspectedDataPosition)
        dataState = m_systemIdIfNotEmpty == 0 ? DataState::NeverManagedEmpty
                                              : DataState::NeverManagedWithUserData;
    const bool isElsewhere
        = !m_topology.master.isEmpty() && m_topology.master != m_server.machine();
    const MasterLocation master = m_activation.isOfMaster() ? MasterLocation::ThisMachine
        : isElsewhere                                       ? MasterLocation::OtherMachine
                                                            : MasterLocation::Unknown;
    return {dataState, master, m_controlData->isShutDownAsPrimary(), m_wasServerLaunched,
        mayLackSuccessor};
}

/// Detects that someone has promoted this replica without clustd, in which case standby.signal is
/// missing. Records the divergence point, so that the writes made since then will be discarded.
Result<void> DatabaseState::detectManualPromotion()
{
    const bool hasLeftRecovery
        = m_persistentState.recordedRole() == PersistentReplicationState::Role::Replica
        && !m_server.directory().hasStandbySignal() && m_controlData->lastRanAsPrimary()
        && !m_persistentState.positionBeforeRepair();
    const WriteHistory history = recordedHistory();
    if (!hasLeftRecovery || history.lastEntryTerm() == Term{})
        return {};
    // Find the WAL position at which the local data diverge from the master's. If the manual
    // promotion created a timeline, they diverge where that timeline starts. Otherwise the position
    // is unknown, which is recorded as 0.
    const quint64 newest = readNewestTimelineStartLsn(m_server.directory());
    const quint64 divergence = newest > history.lastEntryStartLsn() ? newest : 0;
    qCWarning(lcDrivers).noquote()
        << u"%1: this replica was promoted outside clustd -> discard the writes that it has"
           u" accepted since then"_s.arg(m_server.driverName());
    // The position is stored last, because this function does nothing once a position is stored.
    if (Result<void> stored = m_persistentState.recordDivergenceLsn(divergence); !stored)
        return stored;
    return m_persistentState.recordPositionBeforeRepair(
        {history.truncatedAt(divergence > 0 ? divergence : m_controlData->checkpointLsn)
                .lastEntryTerm(),
            divergence > 0 ? divergence : m_controlData->checkpointLsn, false});
}

void DatabaseState::queryPosition(
    const std::function<void(const std::optional<LocalDataPosition> &)> &then)
{
    m_server.query(
        queries::localWalState(), [this, then](const Result<queries::LocalWalState> &row) {
            then(row ? positionFromQueryResult(*row) : std::nullopt);
        });
}

/// Computes the local data position (write history and end of the WAL) from a query result. The
/// position includes WAL that is received but not yet replayed, because the replica has
/// acknowledged that WAL.
std::optional<LocalDataPosition> DatabaseState::positionFromQueryResult(
    const queries::LocalWalState &row)
{
    const bool isReplica = row.isReplica;
    const quint64 received = row.receivedPosition;
    const quint64 replayed = row.replayedPosition;
    const WriteHistory &known = row.writeHistory;
    if (isReplica && received == 0 && !m_walEndBeforeServerStart) {
        // The replica has received no WAL since it started, but its disk may hold unreplayed WAL
        // from an earlier run. Report no position until the end of that WAL has been found.
        findWalEnd([this](quint64 end) { m_walEndBeforeServerStart = end; });
        return std::nullopt;
    }
    const quint64 end = isReplica
        ? std::max(replayed, received > 0 ? received : *m_walEndBeforeServerStart)
        : replayed;
    // The write history in the database (`known`) covers only replayed WAL. clustd's state files
    // hold a copy (`recorded`) that may have later entries. Use the copy unless the database
    // knows better. After a repair, nothing has confirmed yet that the copy describes the data.
    const WriteHistory recorded = recordedHistory();
    const bool isOverwritten
        = m_persistentState.recordedRole() != PersistentReplicationState::Role::RepairedReplica
        && known.wasOverwrittenSince(recorded, end);
    const bool usesRecord = isOverwritten || recorded.extendsOrEquals(known);
    const WriteHistory history = usesRecord ? recorded.truncatedAt(end) : known;
    // A position includes the election term in which the newest WAL was written. Report no position
    // if that term is unknown. It is unknown if this replica has unreplayed WAL and has not read
    // the master's write history since the master was re-elected.
    const bool isHistoryStale = isReplica && replayed < end
        && m_followedTerm().value_or(m_topology.fencingToken) != m_topology.fencingToken;
    if (isHistoryStale)
        return std::nullopt;
    LocalDataPosition position{history, end, row.isReplayPaused, received > 0};
    // A former primary has written its WAL itself.
    if (isReplica && usesRecord
        && m_persistentState.recordedRole() != PersistentReplicationState::Role::Primary)
        judgeOrigin(position, row);
    return position;
}

void DatabaseState::judgeOrigin(LocalDataPosition &position, const queries::LocalWalState &row)
{
    position.evidence.replayed = m_replayPoint;
    // A slow disk would block this thread.
    if (position.walEndLsn > row.receivedPosition && m_server.disk().pendingWriteAge() < 1s
        && !m_server.loadConfig().value(u"restore_command"_s).isEmpty()) {
        if (const auto file = WalFile::findNewestInUse(
                m_server.directory(), m_controlData->walSegmentSize, m_pinnedTimeline))
            position.evidence.newestFile = {file->timeline, position.walEndLsn};
    }
    position.origin = judgeWalOrigin(
        recordedHistory(), row.writeHistory, row.replayedPosition, position.evidence);
    if (position.origin == WalOrigin::Foreign)
        position.writeHistory = row.writeHistory;
    else if (position.origin == WalOrigin::Unverified)
        readReplayPoint();
}

void DatabaseState::readReplayPoint()
{
    if (std::exchange(m_isReadingReplayPoint, true))
        return;
    const auto record
        = m_actions.bindToStep([this](const WalPoint &point) { m_replayPoint = point; });
    m_server.slowSession().runQuery(queries::replayPoint(), kRestartpointTimeout,
        [this, record](const Result<WalPoint> &point) {
            m_isReadingReplayPoint = false;
            if (point)
                record(*point);
        });
}

/// Finds the end of the last WAL record on disk. If that fails, @p then is not called.
void DatabaseState::findWalEnd(const std::function<void(quint64)> &then)
{
    if (m_server.onlineTool().isRunning() || !m_controlData)
        return;
    if (const auto file = WalFile::findNewestInUse(
            m_server.directory(), m_controlData->walSegmentSize, m_pinnedTimeline))
        findWalEnd(*file, then);
}

void DatabaseState::findWalEnd(const WalFile &file, const std::function<void(quint64)> &then)
{
    // The description of one record can exceed the limit for a tool's output.
    const QString last = u"\"$1\" \"$2\" 2>/dev/null | tail -n 1 | cut -b 1-1000"_s;
    m_server.onlineTool().start(m_server.toolSpec({u"/bin/sh"_s, u"-c"_s, last, u"sh"_s,
                                    m_server.settings().binDirectory + u"/pg_waldump"_s,
                                    m_server.directory().path() + u"/pg_wal/"_s + file.name()}),
        u"pg_waldump"_s, kWalDumpTimeout,
        m_actions.bindToStep([this, file, then](const Result<QStringList> &lines) {
            const auto end = lines
                ? file.parseWaldumpRecordEndLsn(lines->value(0), m_controlData->walPageSize)
                : std::nullopt;
            if (end)
                then(*end);
            // If pg_waldump ran but found no record, try the previous WAL segment, if there is one.
            else if (lines && file.startLsn >= file.segmentBytes)
                findWalEnd(
                    WalFile{file.timeline, file.startLsn - file.segmentBytes, file.segmentBytes},
                    then);
        }));
}

DataCopy DatabaseState::toReportedPosition(const LocalDataPosition &position) const
{
    // The replica may have acknowledged the master's WAL after the foreign WAL, so it votes as if
    // all of it were the master's (D14).
    if (position.origin != WalOrigin::Master)
        return {recordedHistory().truncatedAt(position.walEndLsn).lastEntryTerm(),
            position.walEndLsn, false, m_systemIdIfNotEmpty};
    // An empty database has no write history and no user data. Report the placeholder 1 as its WAL
    // position, so that elections rank it above a machine with no database (position 0) and below
    // every database with user data (D8).
    const bool isEmpty
        = position.writeHistory.lastEntryTerm() == Term{} && m_systemIdIfNotEmpty == 0;
    return {.token = position.writeHistory.lastEntryTerm(),
        .offset = isEmpty ? 1 : position.walEndLsn,
        .origin = m_systemIdIfNotEmpty,
        .history = position.writeHistory.tenures()};
}

std::optional<DataAbsence> DatabaseState::findAbsence() const
{
    if (m_actions.isServerUp() || m_actions.step() == Step::Launching
        || m_actions.step() == Step::Promoting || m_actions.step() == Step::Stopping
        || m_server.disk().isDiskHung())
        return std::nullopt;
    return m_persistentState.findAbsence(m_server.directory());
}

Result<void> DatabaseState::checkForReplacedData()
{
    if (const std::optional<DataAbsence> absence = findAbsence())
        return fail(ErrorCode::Storage, {}, absence->problem.description, absence->problem.remedy);
    const Result<bool> isReplaced = m_persistentState.detectReplacement(m_server.directory());
    if (!isReplaced)
        return fail(isReplaced.error());
    if (!*isReplaced)
        return {};
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 was replaced or restored outside clustd -> it may lack committed writes until it has caught up with a master"_s
               .arg(m_server.driverName(), m_server.directory().path());
    m_inspectedDataPosition.reset();
    m_systemIdIfNotEmpty = 0;
    m_walEndBeforeServerStart.reset();
    m_positionAtShutdown.reset();
    m_tenureWithReplacedData = std::max(m_activation.token, m_topology.fencingToken);
    return {};
}

void DatabaseState::readPosition(bool isSynchronous, const DataRead &then)
{
    if (!m_actions.isServerUp()) {
        readStoppedServerPosition(isSynchronous, [then](DataCopy dataPosition) {
            dataPosition.isReplicating = false;
            then(dataPosition);
        });
        return;
    }
    queryPosition(m_actions.bindToStep([this, then](
                                           const std::optional<LocalDataPosition> &position) {
        if (!position)
            return;
        DataCopy dataPosition = toReportedPosition(*position);
        // `isWhole` means that this machine may become master. A primary always may. A replica
        // may not if its disk hangs, because the promotion would hang too.
        dataPosition.isWhole = m_actions.step() == Step::RunningAsPrimary
            || (dataPosition.isWhole && !m_server.disk().isDiskHung());
        dataPosition.isReplicating = m_actions.step() == Step::RunningAsPrimary
            || (position->hasReceivedWalSinceStart && m_followedTerm() == m_topology.fencingToken);
        const RunningServerPosition vote
            = chooseVotePositionWhileRunning({.currentPosition = dataPosition,
                .positionBeforeRepair = m_persistentState.positionBeforeRepair(),
                .hasDiverged = m_persistentState.divergenceLsn().has_value()});
        if (vote.hasRepairedReplicaCaughtUp && position->origin == WalOrigin::Master)
            m_persistentState.clearPositionBeforeRepair();
        then(vote.positionToReport);
    }));
}

/// No commit follows the shutdown checkpoint, so a replica that is past its start has them all. The
/// service is down until the master knows this position (M8), and scanning the WAL would take
/// longer.
void DatabaseState::recordPositionAtShutdown()
{
    const WriteHistory history = recordedHistory();
    if (const std::optional<quint64> checkpoint = m_server.directory().shutdownCheckpointLsn()) {
        m_positionAtShutdown = toReportedPosition({history, *checkpoint + 1});
        m_positionAtShutdown->isWhole = false;
    }
}

void DatabaseState::readStoppedServerPosition(bool isSynchronous, const DataRead &then)
{
    if (m_positionAtShutdown)
        return then(*m_positionAtShutdown);
    // The disk may hang, so the `&&` conditions below skip each disk access whose result is not
    // needed.
    StoppedServerFacts facts;
    facts.isUnderRepair = m_persistentState.positionBeforeRepair().has_value();
    facts.isDataDirectoryUsable = !facts.isUnderRepair && hasUsableData();
    facts.hasEverHadData = !facts.isDataDirectoryUsable && m_persistentState.hasEverHadData();
    const bool isResting = m_actions.step() == Step::StoppedUntilMasterKnown;
    const bool isReplica = !isResting && !m_activation.isOfMaster();
    const bool hasLaunchFailed = isReplica && m_actions.step() == Step::StoppedOrFailed
        && m_wasServerLaunched && !m_hasLastLaunchSucceeded;
    facts.hasVoteBound = isReplica && m_voteBound.position();
    facts.isWalReadable = (isResting || hasLaunchFailed || m_actions.step() == Step::Launching)
        && m_controlData && (!isReplica || election::VoteBound::mayVoteWithOwnLog(isSynchronous));
    facts.isRestoredBackup = facts.isDataDirectoryUsable && facts.isWalReadable
        && m_server.directory().isPointInTimeRecoveryPending();
    facts.isWriteHistoryAvailable
        = m_inspectedDataPosition || (m_controlData && recordedHistory().lastEntryTerm() != Term{});
    const StoppedServerPosition choice = chooseVotePositionWhileStopped(facts);
    // Check the data only if the report describes them.
    if (choice != StoppedServerPosition::Unknown && choice != StoppedServerPosition::Absent
        && choice != StoppedServerPosition::PositionSavedBeforeRepair) {
        const quint64 generation = m_persistentState.generation().number();
        if (!checkForReplacedData())
            return;
        if (generation != m_persistentState.generation().number()
            && m_actions.step() == Step::StoppedUntilMasterKnown)
            return m_control.prepareStart(); // m_controlData describes the previous data.
    }
    switch (choice) {
    case StoppedServerPosition::Unknown:
        return;
    case StoppedServerPosition::PositionSavedBeforeRepair:
        return then(*m_persistentState.positionBeforeRepair());
    case StoppedServerPosition::Absent: {
        using Role = PersistentReplicationState::Role;
        const Role role = m_persistentState.recordedRole();
        const election::AbsentData absent{
            m_persistentState.lastRecordedTenure(), role == Role::Primary || role == Role::Unknown};
        return then({absent.lastTenure, absent.toPosition().offset, false});
    }
    case StoppedServerPosition::NoData:
        return then({{}, 0, true, 0});
    case StoppedServerPosition::MinimalPosition:
        return then({{}, 1, true, m_systemIdIfNotEmpty});
    case StoppedServerPosition::UpperBound:
        return then({m_voteBound.position()->token, m_voteBound.position()->offset, false});
    case StoppedServerPosition::EndOfWal:
        return readPositionFromWalOnDisk(then);
    }
}

void DatabaseState::readPositionFromWalOnDisk(const DataRead &then)
{
    const bool isResting = m_actions.step() == Step::StoppedUntilMasterKnown;
    const WriteHistory recorded = recordedHistory();
    const auto report = [this, then, recorded, isResting](quint64 end) {
        m_walEndBeforeServerStart = end;
        // WAL that ends before a point which the data have already reached is damaged.
        if (!isResting
            && end < std::max(m_controlData->minRecoveryLsn, m_controlData->checkpointLsn + 1))
            return;
        DataCopy dataPosition
            = toReportedPosition({m_inspectedDataPosition ? m_inspectedDataPosition->writeHistory
                                                          : recorded.truncatedAt(end),
                end});
        // Add 1 to a former primary's position, so that it wins a tie against its replicas. Only
        // the primary has the contents of unlogged tables. Add nothing in two cases:
        // - This run of clustd has already launched the server, for example before a step-down.
        // - The database is empty (offset <= 1).
        dataPosition.offset += isResting && !m_wasServerLaunched && dataPosition.offset > 1 ? 1 : 0;
        // The server is either starting, or shut down until a master is known (`isResting`). Only
        // in the second case may this machine become master (`isWhole`).
        dataPosition.isWhole = isResting;
        then(dataPosition);
    };
    if (m_walEndBeforeServerStart)
        report(*m_walEndBeforeServerStart);
    else
        findWalEnd(report);
}

} // namespace clustd::drivers
