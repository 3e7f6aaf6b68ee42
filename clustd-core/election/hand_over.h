#pragma once

#include "election/election.h"
#include "election/peer_table.h"

#include <optional>
#include <string>

/// Decides whether a master can hand over, and to which machine (M5). All election modes share
/// these functions, and differ only in how long a silent machine counts as reachable.
namespace clustd::election {

/// Why this machine, in the state @p here, cannot begin the handover @p asked. Empty if it can.
[[nodiscard]] std::string mandateRefusal(
    const HandOverAsked &asked, const Situation &here, const NodeId &self, bool isPaused);

/// Whether the master names a successor when it steps down. Stopping clustd during a pause is not a
/// request for a switchover, so it names none (C4).
[[nodiscard]] constexpr bool callsSuccessor(HandOverReason reason, bool isPaused)
{
    return !isPaused || reason != HandOverReason::Shutdown;
}

/// Why none of @p peers can be the successor in the handover @p asked. Empty if one can.
/// @param reach how long after its last message a machine counts as reachable
[[nodiscard]] std::string successorRefusal(
    const HandOverAsked &asked, const PeerTable &peers, Duration reach, Instant now);

/// Chooses the successor: @p to if it is still eligible and reachable, otherwise the highest-ranked
/// eligible peer, if there is one.
[[nodiscard]] std::optional<NodeId> successorAmong(
    const PeerTable &peers, const std::optional<NodeId> &to, Duration reach, Instant now);

} // namespace clustd::election
