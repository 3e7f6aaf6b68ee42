#pragma once

#include <cstdint>

/// Pure functions that decide the next command for a promotable service.
/// tests/unit/drivers/tst_role_step.cpp lists all states in one table.
namespace clustd::drivers {

enum class Level : std::uint8_t { Stopped, Started, Promoted };

/// The range of levels, from `least` to `most`, that the service may currently be at.
struct Levels
{
    Level least = Level::Stopped;
    Level most = Level::Promoted;

    friend bool operator==(const Levels &, const Levels &) = default;
};

enum class RoleGoal : std::uint8_t {
    Promoted, ///< Running and promoted, as on the master.
    Started, ///< Running as a replica, and not promoted.
    Demoted, ///< Not promoted, and left running if it runs. Used when a tenure ends.
    Stopped
};

enum class RoleStep : std::uint8_t {
    QueryLevel, ///< Ask the service for its current level.
    Start,
    Promote,
    Demote,
    Stop,
    Done,
    GiveUp ///< The service could not be demoted.
};

/// The goal of a start, stop or fence, and the progress made towards it.
struct RoleTransition
{
    RoleGoal goal = RoleGoal::Stopped;
    /// True when fencing: the level is not queried, and a service that cannot be demoted is
    /// stopped.
    bool isForced = false;
    /// True if the service can report its level and has not been asked yet.
    bool canQueryLevel = false;
    bool hasDemoteFailed = false;
    bool hasStopped = false;
};

[[nodiscard]] RoleStep nextStep(const RoleTransition &transition, const Levels &possible);

/// Returns the possible levels while @p step runs, or after it has failed.
[[nodiscard]] Levels levelsDuring(RoleStep step, Levels before);
/// Returns the possible levels after @p step has succeeded.
[[nodiscard]] Levels levelsAfter(RoleStep step, Levels before);

} // namespace clustd::drivers
