#pragma once

#include <cstdint>

/// Pure functions that decide the next command for a promotable service.
/// tests/unit/drivers/tst_role_step.cpp lists all states in one table.
namespace clustd::drivers {

enum class PromotionState : std::uint8_t { Stopped, Started, Promoted };

/// The range of states (stopped, started, promoted) that a service may be in when its exact state
/// is unknown. Both bounds are inclusive.
struct PossibleServiceStates
{
    PromotionState lowest = PromotionState::Stopped;
    PromotionState highest = PromotionState::Promoted;

    friend bool operator==(const PossibleServiceStates &, const PossibleServiceStates &) = default;
};

enum class PromotionGoal : std::uint8_t {
    Promoted, ///< Running and promoted, as on the master.
    Started, ///< Running as a replica, and not promoted.
    /// Demote the service if it is promoted. Unlike `Started`, this goal does not start a stopped
    /// service. Used when a master steps down.
    Demoted,
    Stopped
};

enum class RoleStep : std::uint8_t {
    /// Ask the service whether it is stopped, started or promoted.
    QueryServiceState,
    Start,
    Promote,
    Demote,
    Stop,
    Done,
    GiveUp ///< The service could not be demoted.
};

/// The goal and progress of one operation that starts, stops or fences a promotable service.
struct RoleTransition
{
    PromotionGoal goal = PromotionGoal::Stopped;
    /// True if the transition fences the service. The service is then not asked for its state, and
    /// it is stopped if it cannot be demoted.
    bool isPartOfFencing = false;
    /// True if the next step may be QueryServiceState. Always false for a service that cannot
    /// report its state. Cleared after the query, so that a transition queries at most once.
    bool canQueryState = false;
    bool hasDemoteFailed = false;
    bool hasStopSucceeded = false;
};

[[nodiscard]] RoleStep nextRoleStep(
    const RoleTransition &transition, const PossibleServiceStates &possible);

/// Returns the range of states that the service may be in while a step runs or after it has failed.
[[nodiscard]] PossibleServiceStates possibleStatesDuringStep(
    RoleStep step, PossibleServiceStates before);
/// Returns the range of states that the service may be in after a step has succeeded.
[[nodiscard]] PossibleServiceStates possibleStatesAfterStep(
    RoleStep step, PossibleServiceStates before);

} // namespace clustd::drivers
