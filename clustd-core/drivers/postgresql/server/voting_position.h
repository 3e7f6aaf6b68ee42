#pragma once

#include "drivers/contract/replication.h"

#include <optional>
#include <utility>

// Decides which WAL position a machine reports to the election. While a replica is being repaired
// (rewound or cloned), it votes with its position from before the repair, because it may have
// acknowledged commits up to that position (D5 of docs/RULES.md).
namespace clustd::drivers {

/// The inputs from which chooseVotePositionWhileRunning() chooses the WAL position that a running
/// server reports to the election.
struct RunningServerFacts
{
    DataCopy currentPosition;
    /// The replica's WAL position before its repair began; empty if no repair is in progress.
    std::optional<DataCopy> positionBeforeRepair = {};
    /// True if this server was promoted outside clustd, and the writes that it has made since then
    /// have not been undone yet.
    bool hasDiverged = false;
};

struct RunningServerPosition
{
    DataCopy positionToReport;
    /// True if the repaired replica has caught up, so its saved position from before the repair can
    /// be deleted.
    bool hasRepairedReplicaCaughtUp = false;
};

[[nodiscard]] inline RunningServerPosition chooseVotePositionWhileRunning(
    const RunningServerFacts &facts)
{
    if (!facts.positionBeforeRepair)
        return {facts.currentPosition, false};
    DataCopy before = *facts.positionBeforeRepair;
    const bool isBehind = std::pair(facts.currentPosition.token, facts.currentPosition.offset)
        < std::pair(before.token, before.offset);
    if (!facts.hasDiverged && !isBehind)
        return {facts.currentPosition, true};
    before.isReplicating = false;
    return {before, false};
}

/// The state of a data directory whose server does not accept queries.
struct StoppedServerFacts
{
    /// True if a repair has begun, and the replica's WAL position before the repair is still saved.
    bool isUnderRepair = false;
    /// False if the data directory is empty or broken, for example by an interrupted repair.
    bool isDataDirectoryUsable = true;
    bool hasEverHadData = false; ///< This machine has had data, and may have acknowledged commits.
    /// True if clustd can look up the end of the WAL on disk. This requires that clustd has read
    /// pg_control, and that the server is in one of two states:
    /// - It is starting or has failed to start, and rule D15 lets it vote with its own WAL.
    /// - It is stopped with consistent data, and stays stopped until a master is known.
    bool isWalReadable = false;
    /// True if an operator has restored a backup into the data directory for recovery.
    bool isRestoredBackup = false;
    /// True if the database's WriteHistory is available without querying the server.
    bool isWriteHistoryAvailable = false;
    bool hasVoteBound = false; ///< The replica has read the master's position since it stopped.
};

enum class StoppedServerPosition {
    Unknown, ///< Report no position.
    PositionSavedBeforeRepair, ///< Report the position that was recorded before the repair.
    Absent, ///< Report that the data which this machine has had are missing (D10).
    NoData, ///< Report that this machine has no data.
    /// Report the lowest position that still counts as having data. Used for a restored backup, so
    /// that it ranks below every database in use.
    MinimalPosition,
    UpperBound, ///< Report the position that was read from the master (D15).
    EndOfWal ///< Report the end of the WAL on disk.
};

[[nodiscard]] constexpr StoppedServerPosition chooseVotePositionWhileStopped(
    const StoppedServerFacts &facts)
{
    if (facts.isUnderRepair)
        return StoppedServerPosition::PositionSavedBeforeRepair;
    // The missing data may be the newest, so voting as an empty machine could elect a stale master.
    if (!facts.isDataDirectoryUsable)
        return facts.hasEverHadData ? StoppedServerPosition::Absent : StoppedServerPosition::NoData;
    if (facts.hasVoteBound)
        return StoppedServerPosition::UpperBound;
    if (!facts.isWalReadable)
        return StoppedServerPosition::Unknown;
    // A restored backup ranks below every database in use, so its machine becomes master only if an
    // operator chooses it.
    if (facts.isRestoredBackup)
        return StoppedServerPosition::MinimalPosition;
    return facts.isWriteHistoryAvailable ? StoppedServerPosition::EndOfWal
                                         : StoppedServerPosition::Unknown;
}

} // namespace clustd::drivers
