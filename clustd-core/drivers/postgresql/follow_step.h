#pragma once

#include "drivers/postgresql/write_history.h"

#include <optional>

// Decides whether a replica follows the master, is rewound or is replaced by a base backup.
// followStep() decides from the state of the data directory. If the directory holds the same
// database as the master, historyStep() then compares the two write histories. A write history
// records which master wrote which range of WAL.
namespace clustd::drivers {

/// The input of followStep(): the state of the local data directory, compared with the master's
/// database.
struct FollowFacts
{
    enum class Contents {
        /// clustd has run this database before, or the database is already a standby.
        Managed,
        Empty, ///< clustd has never run this database, and it holds no user data.
        Used ///< clustd has never run this database, and it holds user data.
    };

    /// True if an operator has run `clustd rebuild` or `clustd join --replace-data`.
    bool isRebuildRequested = false;
    /// False if the data directory is empty or broken, for example by an interrupted repair.
    bool isUsable = true;
    bool isOtherDatabase = false; ///< The system identifier differs from the master's.
    Contents contents = Contents::Managed;
    /// An operator has decided that the master's database takes precedence over the local one.
    bool isMasterChosenByOperator = false;
    /// The driver has delayed the start of the local server until a master is known.
    bool isShutDownAwaitingMaster = false;
};

enum class FollowStep {
    CloneOnRequest, ///< Take the base backup that an operator has requested.
    CloneMissingData, ///< Take a base backup, because there are no usable data.
    CloneOverEmptyDatabase, ///< Replace a different database that holds no user data.
    /// Replace a different database with a base backup, but only if the old data can be set aside.
    CloneAndKeepOtherDatabase,
    AwaitOperator, ///< Leave the data untouched and raise an alarm.
    /// Start the server as a replica, because the write histories can only be compared while it
    /// runs.
    StartReplica,
    /// Read the local WAL position, and let historyStep() decide what to do.
    CompareHistories
};

[[nodiscard]] constexpr FollowStep followStep(const FollowFacts &facts)
{
    using Contents = FollowFacts::Contents;
    if (facts.isRebuildRequested)
        return FollowStep::CloneOnRequest;
    if (!facts.isUsable)
        return FollowStep::CloneMissingData;
    if (!facts.isOtherDatabase)
        return facts.isShutDownAwaitingMaster ? FollowStep::StartReplica
                                              : FollowStep::CompareHistories;
    if (facts.contents == Contents::Empty)
        return FollowStep::CloneOverEmptyDatabase;
    // Only an operator may decide to replace an unrelated database that holds user data (D8).
    if (facts.contents == Contents::Used && !facts.isMasterChosenByOperator)
        return FollowStep::AwaitOperator;
    return FollowStep::CloneAndKeepOtherDatabase;
}

/// The write histories of a running replica and of its master, which hold the same database.
struct HistoryFacts
{
    WriteHistory local;
    quint64 localEnd = 0; ///< The WAL position up to which the replica has data.
    WriteHistory master;
    /// The WAL position at which the replica diverged, if someone promoted it without clustd.
    std::optional<quint64> recordedDivergence = {};
    bool isJustRepaired = false; ///< The replica has not followed a master since its last repair.
    bool isStreaming = false; ///< The replica has received WAL within the last seconds.
    /// True if pg_rewind has already been tried against the current master.
    bool wasRewound = false;
};

struct HistoryStep
{
    enum class Action { Follow, Wait, Rewind, Clone };

    Action action = Action::Follow;
    /// For Action::Rewind, the WAL position at which the replica diverged; 0 if it is unknown.
    quint64 divergence = 0;
};

[[nodiscard]] inline HistoryStep historyStep(const HistoryFacts &facts)
{
    using Action = HistoryStep::Action;
    if (!facts.recordedDivergence) {
        if (facts.local.isPrefixOf(facts.master, facts.localEnd))
            return {Action::Follow};
        // Wait, because the divergence may be only apparent. This happens if the master changed
        // after the replica's repair. The replica then receives the new master's WAL before it
        // replays that master's entry in the write history. Until that replay, it seems to have
        // diverged.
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
