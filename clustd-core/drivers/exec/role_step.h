#pragma once

#include <cstdint>

/// What a service that can be promoted needs next, decided apart from doing it and waiting for it.
/// tests/unit/drivers/tst_role_step.cpp has all states in one table.
namespace clustd::drivers {

enum class Level : std::uint8_t { Stopped, Started, Promoted };

/// What is known of the service: it is at one of the levels from `least` to `most`.
struct Levels
{
    Level least = Level::Stopped;
    Level most = Level::Promoted;

    friend bool operator==(const Levels &, const Levels &) = default;
};

enum class RoleGoal : std::uint8_t {
    Promoted, ///< The master's
    Started, ///< A replica, which must not be promoted
    Demoted, ///< The role ends: it goes on where it runs
    Stopped
};

enum class RoleStep : std::uint8_t {
    QueryLevel, ///< Ask the service at which level it is
    Start,
    Promote,
    Demote,
    Stop,
    Done,
    GiveUp ///< The service could not be demoted
};

/// One way to a goal, and what it has come to so far.
struct RoleTransition
{
    RoleGoal goal = RoleGoal::Stopped;
    bool isForced
        = false; ///< A fence: no time for questions, and what cannot be demoted is stopped
    bool canQueryLevel = false; ///< The service can say its level, and was not asked yet
    bool hasDemoteFailed = false;
    bool hasStopped = false;
};

[[nodiscard]] RoleStep nextStep(const RoleTransition &transition, const Levels &possible);

/// What is known while @p step is under way, and if it fails.
[[nodiscard]] Levels levelsDuring(RoleStep step, Levels before);
/// What is known once it has succeeded.
[[nodiscard]] Levels levelsAfter(RoleStep step, Levels before);

} // namespace clustd::drivers
