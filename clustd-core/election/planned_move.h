#pragma once

#include "election/effects.h"

#include <optional>
#include <string>

namespace clustd::election {

/// How long the master waits for a successor to become ready (M7), unless the caller has more time.
/// Every client waits longer than this for an answer.
inline constexpr Duration kSuccessorTimeout = std::chrono::seconds(3);
/// How long an operator's command waits for the successor's preflight checks (R13).
inline constexpr Duration kPreflightResultTimeout = std::chrono::seconds(10);

/// A request to hand over that the master has not answered yet (M7).
struct PendingMove
{
    HandOverAsked request;
    Instant requestedAt;
};

/// The result of checking a handover before the service stops (M5, M7).
struct MoveVerdict
{
    std::string obstacle; ///< Why the service must not stop now; empty if it may.
    bool isTemporary = false; ///< The obstacle may disappear without an operator's help.
    std::optional<NodeId> successor = {}; ///< Set only if there is no obstacle.
    PreflightObstacle preflight = PreflightObstacle::None; ///< Set if `obstacle` describes one.
};

/// The comparison of positions between the stop of the service and the release of the term (M8).
struct FinalCheck
{
    Instant stoppedAt;
    /// The master's position after the stop; empty until it has been read.
    std::optional<DataPosition> position = {};
};

/// The machine that the last master named in its release (M6).
struct NamedSuccessor
{
    NodeId id;
    bool acceptsLoss = false;
    Instant awaitedUntil = Instant::min();
    ReleasedIncarnation release = {}; ///< The release that has named it.
};

} // namespace clustd::election
