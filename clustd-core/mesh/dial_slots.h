#pragma once

#include "link/limits.h"

#include <cstddef>
#include <vector>

namespace clustd::mesh {

/// The number of machines that are dialled at a time. The master may exceed it by one.
inline constexpr int kDialSlots = 4;
/// After this time, a machine that has not accepted the connection loses its slot.
inline constexpr Duration kDialSlotTime = link::kFastRedialInterval;
/// The slots that slow handshakes may hold together. They reduce the dial rate of an overloaded
/// cluster, but frozen or unauthenticated peers must leave slots for the others.
inline constexpr int kDialSlotsSlowMax = 2;
/// One standby ranks as a voter this often, so that dead voters cannot starve the standbys.
inline constexpr Duration kStandbyTurnInterval = 4 * kDialSlotTime;
/// With more peers than this, the links that the election does not urgently need are paced.
inline constexpr std::ptrdiff_t kUnpacedPeersMax = 8;
/// One paced machine is dialled in this time. Both ends dial, so 30 links return in 2 to 3 s.
inline constexpr Duration kPacedDialInterval = 3 * kDialSlotTime;

/// The state of the outgoing connection attempts to one configured machine.
struct DialState
{
    enum class Rank { Master, Voter, Standby };
    enum class Progress { Idle, Unanswered, Accepted };

    Rank rank = Rank::Voter; ///< A witness ranks as a voter.
    bool isDue = false; ///< A new attempt is waiting for a slot.
    Progress progress = Progress::Idle; ///< The furthest that an unfinished attempt has come.
    Instant dialledAt = {}; ///< The start of the latest attempt, or 0.
    bool isPaced = false;
};

/// Returns the indexes of the machines to dial now, ordered by rank and then by the time of their
/// latest attempt. Thread: any.
[[nodiscard]] std::vector<std::size_t> selectDials(
    const std::vector<DialState> &machines, Instant now);

} // namespace clustd::mesh
