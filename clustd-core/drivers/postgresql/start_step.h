#pragma once

namespace clustd::drivers {

/// The inputs from which startStep() decides how to start a stopped PostgreSQL server.
struct StartFacts
{
    enum class Copy {
        /// clustd has never run this database and has not inspected its contents yet.
        Unknown,
        Empty, ///< clustd has never run this database, and it holds no user data.
        Used, ///< clustd has never run this database, and it holds user data.
        /// An operator has restored a backup into the data directory for recovery.
        Restored,
        /// A replica. It may be under repair, or an operator may have promoted it by hand.
        Replica,
        /// The database last ran as the primary, in an earlier tenure of this machine.
        Primary,
        /// The database last ran as the primary, and this machine has been master ever since.
        Resumed
    };
    enum class Master { Here, Elsewhere, Unknown };

    Copy copy = Copy::Unknown;
    Master master = Master::Unknown;
    bool isShutDown = false; ///< The server was shut down cleanly as a primary.
    bool hasServerRun = false; ///< The server has been launched since clustd's runner started.
    bool isPaused = false; ///< The cluster is paused.
};

enum class StartStep {
    Survey, ///< Inspect the database in single-user mode, then decide again.
    Rest, ///< Leave the server shut down until a master is known.
    Replica, ///< Start as a replica. On the master, promotion follows.
    Primary,
    Recover ///< Run the point-in-time recovery that an operator has configured.
};

/// Decides how to start the server. A former primary is not simply started as a replica, because
/// that would empty its unlogged tables. It restarts as a primary if no other machine can have been
/// master in the meantime. While that is uncertain, it stays shut down.
[[nodiscard]] constexpr StartStep startStep(const StartFacts &facts)
{
    using Copy = StartFacts::Copy;
    const bool isMaster = facts.master == StartFacts::Master::Here;
    if (facts.copy == Copy::Unknown)
        return StartStep::Survey;
    if (facts.copy == Copy::Restored)
        return isMaster ? StartStep::Recover : StartStep::Rest;
    const bool canResumeAsPrimary
        = facts.copy == Copy::Resumed || (facts.copy != Copy::Replica && facts.isShutDown);
    if (!canResumeAsPrimary)
        return StartStep::Replica;
    if (isMaster)
        return StartStep::Primary;
    // Leave the server shut down (Rest) in two cases:
    // - No master is known yet.
    // - The database has user data from before clustd, and has not been chosen as the master's
    //   database (first start, D8).
    // If the server has already run, start it as a replica anyway, because a primary that has
    // stepped down must become a replica. In a paused cluster, however, it stays shut down: there
    // may be no new master, and tools such as pg_upgrade need a primary's data directory.
    const bool mustWaitForMaster
        = facts.master == StartFacts::Master::Unknown || facts.copy == Copy::Used;
    return mustWaitForMaster && (!facts.hasServerRun || facts.isPaused) ? StartStep::Rest
                                                                        : StartStep::Replica;
}

} // namespace clustd::drivers
