#pragma once

#include "election/election.h"
#include "election/peer_table.h"

#include <optional>
#include <string>

/// Decides whether a master can hand over, and to which machine (M5). All election modes use these
/// functions. The modes differ only in the argument `reach`: how long a machine is considered
/// reachable after its last message.
namespace clustd::election {

/// Checks whether this machine can begin the requested handover of the master role. Returns the
/// reason why it cannot, or an empty string if it can.
/// @param situation the current election state of this machine
[[nodiscard]] std::string mandateRefusal(
    const HandOverAsked &requested, const Situation &situation, const NodeId &self, bool isPaused);

/// Whether a master that steps down asks another machine to succeed it. The only case in which it
/// does not is a shutdown of clustd while the cluster is paused. During a pause, only an explicit
/// switchover may move the master (C4).
[[nodiscard]] constexpr bool callsSuccessor(HandOverReason reason, bool isPaused)
{
    return !isPaused || reason != HandOverReason::Shutdown;
}

/// Checks whether a peer can become master in the requested handover. Returns the reason why none
/// can, or an empty string if one can.
/// @param reach how long after its last message a machine counts as reachable
[[nodiscard]] std::string successorRefusal(
    const HandOverAsked &requested, const PeerTable &peers, Duration reach, Instant now);

/// Chooses the next master in a handover. The requested machine (@p to) is chosen if it is still
/// eligible and reachable. Otherwise the highest-ranked eligible peer is chosen, if there is one.
[[nodiscard]] std::optional<NodeId> successorAmong(
    const PeerTable &peers, const std::optional<NodeId> &to, Duration reach, Instant now);

} // namespace clustd::election
