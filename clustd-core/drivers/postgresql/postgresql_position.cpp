// Reads the data position that voters compare in an election (rules D1 and D2), whether or not the
// server is running.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/voting_position.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kWalDumpTimeout = 10min;

} // namespace

void PostgresqlDriver::queryRunningServerPosition(
    const std::function<void(const std::optional<LocalDataPosition> &)> &then)
{
    m_localSession.runQuery(queries::localWalState(), config().timeouts.check,
        [this, then](const Result<queries::LocalWalState> &row) {
            then(row ? positionFromQueryResult(*row) : std::nullopt);
        });
}

/// Computes the local data position (write history and end of the WAL) from a query result. The
/// position includes WAL that is received but not yet replayed, because the replica has
/// acknowledged that WAL.
std::optional<PostgresqlDriver::LocalDataPosition> PostgresqlDriver::positionFromQueryResult(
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
    // hold a copy (`recorded`) that may have later entries. Use the copy unless it lacks an entry
    // of `known`.
    const WriteHistory recorded
        = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier);
    const WriteHistory history
        = recorded.extendsOrEquals(known) ? recorded.truncatedAt(end) : known;
    // A position includes the election term in which the newest WAL was written. Report no position
    // if that term is unknown. It is unknown if this replica has unreplayed WAL and has not read
    // the master's write history since the master was re-elected.
    const bool isHistoryStale = isReplica && replayed < end
        && m_followedMasterConninfo == masterConninfo()
        && m_topology.fencingToken != m_followedMasterTerm;
    return isHistoryStale
        ? std::nullopt
        : std::optional(LocalDataPosition{history, end, row.isReplayPaused, received > 0});
}

/// Finds the end of the last WAL record on disk. If that fails, @p then is not called.
void PostgresqlDriver::findWalEnd(const std::function<void(quint64)> &then)
{
    if (m_onlineToolRunner.isRunning() || !m_controlData)
        return;
    const QString walDirectory = m_dataDirectory.path() + u"/pg_wal"_s;
    if (const auto file = WalFile::findNewestInUse(walDirectory, m_controlData->walSegmentSize))
        findWalEnd(*file, then);
}

void PostgresqlDriver::findWalEnd(const WalFile &file, const std::function<void(quint64)> &then)
{
    // The description of one record can exceed the limit for a tool's output.
    const QString last = u"\"$1\" \"$2\" 2>/dev/null | tail -n 1 | cut -b 1-1000"_s;
    m_onlineToolRunner.start(makeToolChildSpec({u"/bin/sh"_s, u"-c"_s, last, u"sh"_s,
                                 settings().binDirectory + u"/pg_waldump"_s,
                                 m_dataDirectory.path() + u"/pg_wal/"_s + file.name()}),
        u"pg_waldump"_s, kWalDumpTimeout,
        bindToCurrentStep([this, file, then](const Result<QStringList> &lines) {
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

DataCopy PostgresqlDriver::toReportedPosition(const LocalDataPosition &position) const
{
    // An empty database has no write history and no user data. Report the placeholder 1 as its WAL
    // position, so that elections rank it above a machine with no database (position 0) and below
    // every database with user data (D8).
    const bool isEmpty
        = position.writeHistory.lastEntryTerm() == Term{} && m_systemIdIfNotEmpty == 0;
    return {position.writeHistory.lastEntryTerm(), isEmpty ? 1 : position.walEndLsn, true,
        m_systemIdIfNotEmpty};
}

Result<void> PostgresqlDriver::checkForReplacedData()
{
    const Result<bool> isReplaced
        = m_persistentState.generation().detectReplacement(m_dataDirectory);
    if (!isReplaced)
        return fail(isReplaced.error());
    if (!*isReplaced)
        return {};
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 was emptied, replaced or restored outside clustd -> it may lack committed writes until it has caught up with a master"_s
               .arg(config().name, m_dataDirectory.path());
    m_inspectedDataPosition.reset();
    m_systemIdIfNotEmpty = 0;
    m_walEndBeforeServerStart.reset();
    m_positionAtShutdown.reset();
    m_tenureWithReplacedData = std::max(m_activation.token, m_topology.fencingToken);
    return {};
}

void PostgresqlDriver::readData(const DataRead &then)
{
    readPosition([this, then](DataCopy position) {
        position.generation = m_persistentState.generation().number();
        then(position);
    });
}

void PostgresqlDriver::readPosition(const DataRead &then)
{
    if (m_step != Step::RunningAsReplica && m_step != Step::RunningAsPrimary) {
        readStoppedServerPosition([then](DataCopy dataPosition) {
            dataPosition.isReplicating = false;
            then(dataPosition);
        });
        return;
    }
    queryRunningServerPosition(
        bindToCurrentStep([this, then](const std::optional<LocalDataPosition> &position) {
            if (!position)
                return;
            DataCopy dataPosition = toReportedPosition(*position);
            // `isWhole` means that this machine may become master. A primary always may. A replica
            // may not if its disk hangs, because the promotion would hang too.
            dataPosition.isWhole = m_step == Step::RunningAsPrimary || !m_diskProbe.isDiskHung();
            dataPosition.isReplicating = m_step == Step::RunningAsPrimary
                || (position->hasReceivedWalSinceStart
                    && m_followedMasterConninfo == masterConninfo()
                    && m_followedMasterTerm == m_topology.fencingToken);
            const RunningServerPosition vote
                = chooseVotePositionWhileRunning({.currentPosition = dataPosition,
                    .positionBeforeRepair = m_persistentState.positionBeforeRepair(),
                    .hasDiverged = m_persistentState.divergenceLsn().has_value()});
            if (vote.hasRepairedReplicaCaughtUp)
                m_persistentState.clearPositionBeforeRepair();
            then(vote.positionToReport);
        }));
}

/// No commit follows the shutdown checkpoint, so a replica that is past its start has them all. The
/// service is down until the master knows this position (M8), and scanning the WAL would take
/// longer.
void PostgresqlDriver::recordPositionAtShutdown()
{
    const WriteHistory history
        = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier);
    if (const std::optional<quint64> checkpoint = m_dataDirectory.shutdownCheckpointLsn()) {
        m_positionAtShutdown = toReportedPosition({history, *checkpoint + 1});
        m_positionAtShutdown->isWhole = false;
    }
}

void PostgresqlDriver::readStoppedServerPosition(const DataRead &then)
{
    if (m_positionAtShutdown)
        return then(*m_positionAtShutdown);
    // The disk may hang, so the `&&` conditions below skip each disk access whose result is not
    // needed.
    StoppedServerFacts facts;
    facts.isUnderRepair = m_persistentState.positionBeforeRepair().has_value();
    facts.isDataDirectoryUsable = !facts.isUnderRepair && hasUsableData();
    facts.isReplicationSynchronous = m_synchronousCommitRule.isSynchronous();
    facts.hasEverHadData = facts.isReplicationSynchronous && m_persistentState.hasEverHadData();
    facts.isWalReadable
        = (m_step == Step::StoppedUntilMasterKnown || m_step == Step::Launching) && m_controlData;
    facts.isRestoredBackup = facts.isDataDirectoryUsable && facts.isWalReadable
        && m_dataDirectory.isPointInTimeRecoveryPending();
    facts.isWriteHistoryAvailable = m_inspectedDataPosition
        || (m_controlData
            && m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier)
                    .lastEntryTerm()
                != Term{});
    const StoppedServerPosition choice = chooseVotePositionWhileStopped(facts);
    // Check the data only if the report describes them. A disk that is mounted late then starts no
    // new generation under synchronous replication.
    if (choice != StoppedServerPosition::Unknown
        && choice != StoppedServerPosition::PositionSavedBeforeRepair) {
        const quint64 generation = m_persistentState.generation().number();
        if (!checkForReplacedData())
            return;
        if (generation != m_persistentState.generation().number()
            && m_step == Step::StoppedUntilMasterKnown)
            return prepareStart(); // m_controlData describes the previous data.
    }
    switch (choice) {
    case StoppedServerPosition::Unknown:
        return;
    case StoppedServerPosition::PositionSavedBeforeRepair:
        return then(*m_persistentState.positionBeforeRepair());
    case StoppedServerPosition::NoData:
        return then({{}, 0, true, 0});
    case StoppedServerPosition::MinimalPosition:
        return then({{}, 1, true, m_systemIdIfNotEmpty});
    case StoppedServerPosition::EndOfWal:
        return readPositionFromWalOnDisk(then);
    }
}

void PostgresqlDriver::readPositionFromWalOnDisk(const DataRead &then)
{
    const bool isResting = m_step == Step::StoppedUntilMasterKnown;
    const WriteHistory recorded
        = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier);
    const auto report = [this, then, recorded, isResting](quint64 end) {
        m_walEndBeforeServerStart = end;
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
