#pragma once

namespace clustd::drivers {

/// The state of a data directory whose server is down, and of its machine.
struct StartFacts
{
    enum class Copy {
        Unknown, ///< clustd has never run this database and has not surveyed it yet.
        Empty, ///< clustd has never run this database, and it holds no user data.
        Used, ///< clustd has never run this database, and it holds user data.
        Restored, ///< A backup that an operator has put there for recovery.
        Replica, ///< A replica, including one under repair or promoted by hand.
        Primary, ///< This machine last ran it as the primary, in an earlier tenure.
        Resumed ///< This machine last ran it as the primary, in the current tenure.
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

/// Decides how to start the server. A start as a replica empties unlogged tables. A former primary
/// therefore restarts as a primary if no other machine can have been master since, and stays shut
/// down while that is uncertain.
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
    // A server rests only before its first launch, because one that has stepped down becomes a
    // replica. It also rests while the cluster is paused: there may be no successor, and tools such
    // as pg_upgrade need a primary's data directory. D8: a database in use stays untouched until it
    // is known to be the same as the master's.
    const bool mustWaitForMaster
        = facts.master == StartFacts::Master::Unknown || facts.copy == Copy::Used;
    return mustWaitForMaster && (!facts.hasServerRun || facts.isPaused) ? StartStep::Rest
                                                                        : StartStep::Replica;
}

} // namespace clustd::drivers
