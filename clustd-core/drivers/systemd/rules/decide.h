#pragma once

#include "drivers/systemd/rules/state.h"

namespace clustd::drivers::unit_rules {

/// The timeout of a request. systemd takes a while to answer when it reloads its files.
inline constexpr Duration kReplyTimeout = std::chrono::seconds(5);

struct Decision
{
    Action action = Action::Wait;
    Failure failure = Failure::None; ///< The reason, if the action reports a failure or an end.
    Instant wakeAt = kNever; ///< With Action::Wait: decide again no later than this.
};

/// Returns the next action that brings the unit closer to the wanted state. It is a pure function.
[[nodiscard]] Decision decide(const State &state, const Facts &facts, Instant now);

/// Returns true if a fence has sent SIGKILL so long ago that a small process would have exited.
[[nodiscard]] bool isFenceAwaitingExit(
    const State &state, Duration ordinaryKillWithin, Instant now);

enum class KillScope {
    Nothing, ///< Only the unit's ExecStop= can end it, so that command must survive.
    Service, ///< The unit's clean-up is spared.
    Everything ///< systemd has finished with the unit, so every process is a leftover.
};
/// Returns which processes SIGKILL may reach at present.
[[nodiscard]] KillScope killScope(const State &state, EndsBy endsBy);

/// Returns true if systemd has reported that all units are down, and that none has a job.
[[nodiscard]] bool areUnitsDown(const Observed &observed);

} // namespace clustd::drivers::unit_rules
