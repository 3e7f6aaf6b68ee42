#pragma once

namespace clustd::drivers {

/// What is known of a copy whose server is down, and of the machine that it lies on.
struct StartFacts
{
    enum class Copy {
        Unknown, ///< Never clustd's, and nobody has looked into it yet
        Empty, ///< Never clustd's, and there is nothing in it
        Used, ///< Never clustd's, and somebody would miss it
        Restored, ///< A backup that a person has put there, to be recovered
        Replica, ///< Also one that is being mended, or that somebody has promoted by hand
        Primary, ///< Last written here, under an earlier mastership
        Resumed ///< Last written here, under the mastership that it is started for
    };
    enum class Master { Here, Elsewhere, Unknown };

    Copy copy = Copy::Unknown;
    Master master = Master::Unknown;
    bool isShutDown = false; ///< In order, as a primary
    bool hasServerRun = false; ///< Its server has run since clustd's runner was started
    bool isPaused = false; ///< The cluster
};

enum class StartStep {
    Survey, ///< Look into it with a server that takes no clients, then ask again
    Rest, ///< Leave it as it is until a master is known
    Replica, ///< On the master it is promoted next
    Primary,
    Recover ///< To the moment that a person has named; then it opens
};

/// What is done with a copy at a start. A start as a replica empties unlogged tables, so a primary
/// goes on as one wherever nobody can have been after it, and rests while that is open.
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
    // Only at first: whoever has handed the role over is a replica next. In a pause nobody may have
    // taken it, and tools such as pg_upgrade want to find a primary. D8: a database in use is not
    // touched before it is known to be the master's.
    const bool mustWaitForMaster
        = facts.master == StartFacts::Master::Unknown || facts.copy == Copy::Used;
    return mustWaitForMaster && (!facts.hasServerRun || facts.isPaused) ? StartStep::Rest
                                                                        : StartStep::Replica;
}

} // namespace clustd::drivers
