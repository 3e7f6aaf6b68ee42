#pragma once

namespace clustd::drivers {

/// The inputs from which decideStartStep() decides how to start a stopped PostgreSQL server.
struct StartDecisionInputs
{
    enum class DataState {
        /// clustd has never run this database and has not inspected its contents yet.
        NotInspected,
        NeverManagedEmpty, ///< clustd has never run this database, and it holds no user data.
        NeverManagedWithUserData, ///< clustd has never run this database, and it holds user data.
        /// An operator has restored a backup into the data directory for recovery.
        RestoredBackup,
        /// clustd treats the database as a replica. This state includes a database under repair,
        /// and a replica that an operator has promoted by hand.
        Replica,
        /// The database last ran as the primary, in an earlier tenure of this machine.
        PrimaryInEarlierTenure,
        /// The database last ran as the primary, and this machine has been master ever since.
        PrimaryInCurrentTenure
    };
    enum class MasterLocation { ThisMachine, OtherMachine, Unknown };

    DataState dataState = DataState::NotInspected;
    MasterLocation masterLocation = MasterLocation::Unknown;
    bool wasCleanlyShutDownAsPrimary = false; ///< The server was shut down cleanly as a primary.
    /// The server has been launched since clustd's runner started.
    bool wasServerStartedByThisRunner = false;
    /// The cluster is paused, or clustd is starting or shutting down.
    bool mayLackSuccessor = false;
};

enum class StartStep {
    InspectDatabase, ///< Inspect the database in single-user mode, then decide again.
    StayShutDown, ///< Leave the server shut down until a master is known.
    StartAsReplica, ///< Start as a replica. On the master, promotion follows.
    StartAsPrimary,
    RunPointInTimeRecovery ///< Run the point-in-time recovery that an operator has configured.
};

/// Decides how to start the server. A former primary is not simply started as a replica, because
/// that would empty its unlogged tables. It restarts as a primary if no other machine can have been
/// master in the meantime. While that is uncertain, it stays shut down.
[[nodiscard]] constexpr StartStep decideStartStep(const StartDecisionInputs &facts)
{
    using DataState = StartDecisionInputs::DataState;
    const bool isMaster = facts.masterLocation == StartDecisionInputs::MasterLocation::ThisMachine;
    if (facts.dataState == DataState::NotInspected)
        return StartStep::InspectDatabase;
    if (facts.dataState == DataState::RestoredBackup)
        return isMaster ? StartStep::RunPointInTimeRecovery : StartStep::StayShutDown;
    const bool canResumeAsPrimary = facts.dataState == DataState::PrimaryInCurrentTenure
        || (facts.dataState != DataState::Replica && facts.wasCleanlyShutDownAsPrimary);
    if (!canResumeAsPrimary)
        return StartStep::StartAsReplica;
    if (isMaster)
        return StartStep::StartAsPrimary;
    // Keep the server shut down while no master is known. Also keep it shut down if it has user
    // data from before clustd, and another machine has become master (rule D8).
    const bool mustWaitForMaster
        = facts.masterLocation == StartDecisionInputs::MasterLocation::Unknown
        || facts.dataState == DataState::NeverManagedWithUserData;
    // If this runner has started the server before, this machine has stepped down as master, so
    // the server becomes a replica without waiting. It still waits if there may be no new master.
    // In a paused cluster, tools such as pg_upgrade also need a primary's data directory.
    return mustWaitForMaster && (!facts.wasServerStartedByThisRunner || facts.mayLackSuccessor)
        ? StartStep::StayShutDown
        : StartStep::StartAsReplica;
}

} // namespace clustd::drivers
