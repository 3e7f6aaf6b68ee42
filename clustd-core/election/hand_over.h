#pragma once

#include "election/election.h"
#include "election/peer_table.h"
#include "election/planned_move.h"

#include <optional>
#include <string>

/// Decides whether a master can hand over, and to which machine (M5). The built-in election and the
/// election through etcd share these functions.
namespace clustd::election {

/// Returns the reason why this machine cannot hand over its mandate (its tenure as master) now, or
/// an empty string if it can.
/// @param situation the current election state of this machine
[[nodiscard]] std::string mandateRefusal(
    const HandOverAsked &requested, const Situation &situation, const NodeId &self, bool isPaused);

/// Returns true if a master that steps down should name a successor. It always should, unless it is
/// shutting down while the cluster is paused (rule C4).
[[nodiscard]] constexpr bool callsSuccessor(HandOverReason reason, bool isPaused)
{
    return !isPaused || reason != HandOverReason::Shutdown;
}

/// Checks whether the preflight results in @p record allow the handover to the machine @p successor
/// (R3, R13). The obstacle is temporary while those results are pending.
[[nodiscard]] MoveVerdict judgePreflight(
    const HandOverAsked &requested, const NodeId &successor, const ServiceRecord &record);

/// Checks that the requested handover has a suitable successor, if it needs one. The verdict has an
/// obstacle if the handover must be refused, and never names the successor.
/// @param reach how long after its last message a machine counts as reachable
[[nodiscard]] MoveVerdict successorRefusal(
    const HandOverAsked &requested, const PeerTable &peers, Duration reach, Instant now);

/// Chooses the next master in a handover. The requested machine (@p to) is chosen if it is still
/// eligible and reachable. Otherwise the highest-ranked eligible peer is chosen, if there is one.
/// @param reach how long after its last message a machine counts as reachable
[[nodiscard]] std::optional<NodeId> successorAmong(
    const PeerTable &peers, const std::optional<NodeId> &to, Duration reach, Instant now);

} // namespace clustd::election
