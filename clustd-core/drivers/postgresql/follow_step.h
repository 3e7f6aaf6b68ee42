#pragma once

#include "drivers/postgresql/write_history.h"

#include <optional>

// Decides whether a replica follows the master, is rewound or is replaced by a base backup.
// followStep() judges the data directory. If that does not decide, historyStep() judges the WAL.
namespace clustd::drivers {

/// The state of the local data directory at the time when the master's server has answered.
struct FollowFacts
{
    enum class Contents {
        Managed, ///< No survey was needed: clustd has run this database, or it is a standby.
        Empty, ///< clustd has never run this database, and it holds no user data.
        Used ///< clustd has never run this database, and it holds user data.
    };

    bool isRebuildRequested = false; ///< By `clustd rebuild` or `clustd join --replace-data`.
    bool isUsable = true; ///< The directory holds data, and no repair has left them half changed.
    bool isOtherDatabase = false; ///< The system identifier differs from the master's.
    Contents contents = Contents::Managed;
    bool isMasterChosen = false; ///< An operator has chosen the master's database over this one.
    bool isResting = false; ///< The server was left shut down until a master is known.
};

enum class FollowStep {
    CloneOnRequest, ///< Take the base backup that an operator has requested.
    CloneMissingData, ///< Take a base backup, because there are no usable data.
    CloneOverEmptyDatabase, ///< Replace a different database that holds no user data.
    CloneBesideOtherDatabase, ///< Take a base backup only if the other database can be kept.
    AwaitOperator, ///< Leave the data untouched and raise an alarm.
    StartReplica, ///< Start the server, which is needed to compare the histories.
    CompareHistories ///< Read the local position and ask historyStep().
};

[[nodiscard]] constexpr FollowStep followStep(const FollowFacts &facts)
{
    using Contents = FollowFacts::Contents;
    if (facts.isRebuildRequested)
        return FollowStep::CloneOnRequest;
    if (!facts.isUsable)
        return FollowStep::CloneMissingData;
    if (!facts.isOtherDatabase)
        return facts.isResting ? FollowStep::StartReplica : FollowStep::CompareHistories;
    if (facts.contents == Contents::Empty)
        return FollowStep::CloneOverEmptyDatabase;
    // D8: only an operator may decide to replace a database that is in use.
    if (facts.contents == Contents::Used && !facts.isMasterChosen)
        return FollowStep::AwaitOperator;
    return FollowStep::CloneBesideOtherDatabase;
}

/// The write histories of a running replica and of its master, which hold the same database.
struct HistoryFacts
{
    WriteHistory local;
    quint64 localEnd = 0; ///< The WAL position up to which the replica has data.
    WriteHistory master;
    /// The divergence point that was recorded because the replica was promoted by hand.
    std::optional<quint64> recordedDivergence = {};
    bool isJustRepaired = false; ///< The replica has not followed a master since its last repair.
    bool isStreaming = false; ///< The replica has received WAL within the last seconds.
    bool wasRewound = false; ///< A rewind was already tried with this master.
};

struct HistoryStep
{
    enum class Action { Follow, Wait, Rewind, Clone };

    Action action = Action::Follow;
    quint64 divergence = 0; ///< For Rewind, the divergence point; 0 if it is unknown.
};

[[nodiscard]] inline HistoryStep historyStep(const HistoryFacts &facts)
{
    using Action = HistoryStep::Action;
    if (!facts.recordedDivergence) {
        if (facts.local.isPrefixOf(facts.master, facts.localEnd))
            return {Action::Follow};
        // A replica that was repaired from the previous master receives the new master's WAL before
        // it has replayed the new history entry. Until then it only appears to have diverged.
        if (facts.isJustRepaired && facts.isStreaming && facts.master.includes(facts.local))
            return {Action::Wait};
    }
    if (facts.wasRewound)
        return {Action::Clone};
    return {Action::Rewind,
        facts.recordedDivergence.value_or(
            facts.local.divergenceFrom(facts.master, facts.localEnd))};
}

} // namespace clustd::drivers
