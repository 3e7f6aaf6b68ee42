#pragma once

#include "drivers/contract/replication.h"

#include <optional>
#include <utility>

// Decides which data position a machine reports to the election. Under D5 of docs/RULES.md, a
// replica under repair votes with the position that it had before, because it may have acknowledged
// commits up to there.
namespace clustd::drivers {

/// The positions of a server that is running.
struct RunningPositionFacts
{
    DataCopy current;
    std::optional<DataCopy> beforeRepair = {}; ///< Empty if no repair is in progress.
    bool hasDiverged = false; ///< The server was promoted by hand and is not yet rewound.
};

struct RunningPosition
{
    DataCopy reported;
    bool isRepairComplete = false; ///< The position from before the repair can be discarded.
};

[[nodiscard]] inline RunningPosition runningPosition(const RunningPositionFacts &facts)
{
    if (!facts.beforeRepair)
        return {facts.current, false};
    DataCopy before = *facts.beforeRepair;
    const bool isBehind = std::pair(facts.current.token, facts.current.offset)
        < std::pair(before.token, before.offset);
    if (!facts.hasDiverged && !isBehind)
        return {facts.current, true};
    before.isReplicating = false;
    return {before, false};
}

/// The state of a data directory whose server does not accept queries.
struct StoppedPositionFacts
{
    bool isUnderRepair = false; ///< A position from before a repair is recorded.
    bool isUsable = true; ///< The directory holds data, and no repair has left them half changed.
    bool isSynchronous = false; ///< Replication is synchronous.
    bool hadData = false; ///< This machine has had data, and may have acknowledged commits.
    bool isWalReadable = false; ///< The server is resting or starting, and pg_control was read.
    bool isRestoredBackup = false; ///< An operator has put a backup there for recovery.
    bool isHistoryKnown = false; ///< The write history is known without a query.
};

enum class StoppedPosition {
    Unknown, ///< Report no position.
    BeforeRepair, ///< Report the position that was recorded before the repair.
    NoData, ///< Report that this machine has no data.
    Oldest, ///< Report a position that is behind that of every database in use.
    EndOfWal ///< Report the end of the WAL on disk.
};

[[nodiscard]] constexpr StoppedPosition stoppedPosition(const StoppedPositionFacts &facts)
{
    if (facts.isUnderRepair)
        return StoppedPosition::BeforeRepair;
    // Lost data may have held acknowledged commits. A vote with "no data" could then elect a
    // machine that lacks them.
    if (!facts.isUsable)
        return facts.isSynchronous && facts.hadData ? StoppedPosition::Unknown
                                                    : StoppedPosition::NoData;
    if (!facts.isWalReadable)
        return StoppedPosition::Unknown;
    if (facts.isRestoredBackup) // A backup wins only if an operator chooses it.
        return StoppedPosition::Oldest;
    return facts.isHistoryKnown ? StoppedPosition::EndOfWal : StoppedPosition::Unknown;
}

} // namespace clustd::drivers
