#pragma once

#include "drivers/postgresql/server/wal_origin.h"

#include <optional>

// Decides whether a replica follows the master, is rewound or is replaced by a base backup.
// decideFollowStep() decides from the state of the data directory. If the directory holds the same
// database as the master, compareWriteHistories() then compares the two write histories. A write
// history records which master wrote which range of WAL.
namespace clustd::drivers {

/// The input of decideFollowStep(): the state of the local data directory, compared with the
/// master's database.
struct FollowDecisionInputs
{
    enum class ManagementState {
        /// clustd has run this database before, or the database is already a standby.
        Managed,
        NeverManagedEmpty, ///< clustd has never run this database, and it holds no user data.
        NeverManagedWithUserData ///< clustd has never run this database, and it holds user data.
    };

    /// True if an operator has run `clustd rebuild` or `clustd join --replace-data`.
    bool isRebuildRequested = false;
    /// False if the data directory is empty or broken, for example by an interrupted pg_rewind.
    bool hasUsableData = true;
    bool isUnrelatedDatabase = false; ///< The system identifier differs from the master's.
    ManagementState managementState = ManagementState::Managed;
    /// The machines had unrelated databases at the cluster's first start, and an operator chose to
    /// keep the master's database.
    bool isMasterChosenByOperator = false;
    /// The driver has delayed the start of the local server until a master is known.
    bool isServerStartDeferred = false;
    bool hasOtherMajorVersion = false; ///< The master runs another major version of PostgreSQL.
};

enum class FollowStep {
    CloneOnRequest, ///< Take the base backup that an operator has requested.
    CloneBecauseNoUsableData, ///< Take a base backup, because there are no usable data.
    /// Replace the local database with a base backup. The local database is unrelated to the
    /// master's and holds no user data.
    CloneBecauseDatabaseEmpty,
    /// Move the local database aside and take a base backup. The local database is unrelated to the
    /// master's, but may hold user data. If it cannot be moved aside, report a problem instead.
    MoveDataAsideAndClone,
    AwaitSameVersion, ///< Raise an alarm, because the local server could not use a base backup.
    AwaitOperator, ///< Leave the data untouched and raise an alarm.
    /// Start the server as a replica, because the write histories can only be compared while it
    /// runs.
    StartReplica,
    /// Read the local WAL position, and let compareWriteHistories() decide what to do.
    CompareWriteHistories
};

[[nodiscard]] constexpr FollowStep decideFollowStep(const FollowDecisionInputs &facts)
{
    using DatabaseKind = FollowDecisionInputs::ManagementState;
    if (facts.isRebuildRequested)
        return FollowStep::CloneOnRequest;
    if (!facts.hasUsableData)
        return FollowStep::CloneBecauseNoUsableData;
    if (facts.hasOtherMajorVersion)
        return FollowStep::AwaitSameVersion;
    if (!facts.isUnrelatedDatabase)
        return facts.isServerStartDeferred ? FollowStep::StartReplica
                                           : FollowStep::CompareWriteHistories;
    if (facts.managementState == DatabaseKind::NeverManagedEmpty)
        return FollowStep::CloneBecauseDatabaseEmpty;
    // Only an operator may decide to replace an unrelated database that holds user data (D8).
    if (facts.managementState == DatabaseKind::NeverManagedWithUserData
        && !facts.isMasterChosenByOperator)
        return FollowStep::AwaitOperator;
    return FollowStep::MoveDataAsideAndClone;
}

/// The write histories of a running replica and of its master, which hold the same database.
struct HistoryComparisonInputs
{
    WriteHistory localHistory;
    quint64 localEndLsn = 0; ///< The WAL position up to which the replica has data.
    WriteHistory masterHistory;
    /// The WAL position at which the replica diverged, if someone promoted it without clustd.
    std::optional<quint64> recordedDivergenceLsn = {};
    /// The replica has not followed a master since its last pg_rewind or base backup.
    bool isJustRepaired = false;
    bool isStreaming = false; ///< The replica has received WAL within the last seconds.
    /// True if pg_rewind has already been tried against the current master.
    bool wasRewindAttempted = false;
    WalEvidence evidence = {};
    /// The replica is still configured to stream from this master, as after its re-election.
    bool isSourceUnchanged = false;
};

struct HistoryComparisonResult
{
    enum class ReplicaAction { Follow, Wait, Rewind, Clone };

    ReplicaAction action = ReplicaAction::Follow;
    /// For ReplicaAction::Rewind, the WAL position at which the replica diverged; 0 if it is
    /// unknown.
    quint64 divergenceLsn = 0;
};

[[nodiscard]] inline HistoryComparisonResult compareWriteHistories(
    const HistoryComparisonInputs &facts)
{
    using Action = HistoryComparisonResult::ReplicaAction;
    if (!facts.recordedDivergenceLsn && !facts.evidence.contradicts(facts.masterHistory)) {
        if (facts.localHistory.isPrefixOf(facts.masterHistory, facts.localEndLsn))
            return {Action::Follow};
        // The replica seems to have diverged, but its write history may just be out of date. After
        // a change of master, a replica receives the new master's WAL before it replays that
        // master's history entry. So let a replica that streams from it replay more WAL first.
        if ((facts.isJustRepaired || facts.isSourceUnchanged) && facts.isStreaming
            && facts.masterHistory.extendsOrEquals(facts.localHistory))
            return {Action::Wait};
    }
    if (facts.wasRewindAttempted)
        return {Action::Clone};
    return {Action::Rewind,
        facts.recordedDivergenceLsn.value_or(
            facts.localHistory.findDivergenceLsn(facts.masterHistory, facts.localEndLsn))};
}

} // namespace clustd::drivers
