#pragma once

#include "drivers/container/rules/health.h"

namespace clustd::drivers::container_rules {

/// Returns the next action that brings the containers closer to the goal. It is a pure function.
[[nodiscard]] Decision decide(const State &state, const Facts &facts, Instant now);
/// Returns how soon decide() must be called again if nothing happens.
[[nodiscard]] Duration decisionInterval(const State &state);
/// Returns true if Facts::aliveIds must include unlisted containers, which takes a search.
[[nodiscard]] bool needsUnlistedContainers(const State &state, bool isAnyAlive);
/// Returns true if Docker could start a container after the guard has killed the processes.
[[nodiscard]] bool mayDockerStartContainer(const State &state);

} // namespace clustd::drivers::container_rules
