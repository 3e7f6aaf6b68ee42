#pragma once

#include "election/election.h"
#include "election/peer_table.h"

#include <optional>
#include <string>

/// M5: whether the role can leave a master, and to whom it goes. The same for every kind of
/// election; only the reach of a machine differs.
namespace clustd::election {

/// Why @p here has no role to hand over as @p asked; empty if it has.
[[nodiscard]] std::string mandateRefusal(
    const HandOverAsked &asked, const Situation &here, const NodeId &self, bool isPaused);

/// C4: to stop clustd is no order to move the role, so in a pause it calls no successor.
[[nodiscard]] constexpr bool callsSuccessor(HandOverReason reason, bool isPaused)
{
    return !isPaused || reason != HandOverReason::Shutdown;
}

/// Why none of @p peers can take it over as @p asked; empty if one can.
/// @param reach how long after its last word a machine counts as reachable
[[nodiscard]] std::string successorRefusal(
    const HandOverAsked &asked, const PeerTable &peers, Duration reach, Instant now);

/// The machine asked for if it is still eligible, else the first in order, else none.
[[nodiscard]] std::optional<NodeId> successorAmong(
    const PeerTable &peers, const std::optional<NodeId> &to, Duration reach, Instant now);

} // namespace clustd::election
