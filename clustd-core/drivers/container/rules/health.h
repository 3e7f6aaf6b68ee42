#pragma once

#include "drivers/container/rules/state.h"

namespace clustd::drivers::container_rules {

/// How long Compose may take to replace a container that it has stopped.
inline constexpr Duration kReplacementTimeout = std::chrono::seconds(10);
/// The longest update, unless `timeouts.start` is longer.
inline constexpr Duration kUpdateDurationMax = std::chrono::minutes(30);

enum class Condition {
    Fine, ///< The container runs, has finished its work, or is not needed.
    NotStarted,
    Stopped, ///< By a Docker command, possibly as part of an update.
    Crashed, ///< Its policy asks for a restart.
    Failed,
    Paused
};

[[nodiscard]] Condition conditionOf(const State &state, const Container &one);
[[nodiscard]] Containers containersIn(const State &state, Condition condition);
[[nodiscard]] bool isActive(const State &state, const QString &service);
/// Returns the active services that have run here, and now lack a container.
[[nodiscard]] QStringList missingServices(const State &state);
/// Returns true if a `depends_on` condition of the container is not met.
[[nodiscard]] bool isHeldBack(const State &state, const Container &one);
[[nodiscard]] bool hasUnlistedExit(const State &state, const Facts &facts);
/// Returns true if a container has a process, although the last list did not show it as running.
[[nodiscard]] bool hasUnlistedStart(const State &state, const Facts &facts);
/// Returns the running containers that Docker calls unhealthy. One-off containers are omitted,
/// because they inherit the health check of a service whose command they do not run.
[[nodiscard]] Containers unhealthyContainers(const State &state);
/// Returns the containers that still fail their health check after so many restarts by a healer.
[[nodiscard]] Containers unhealedContainers(const State &state, int healings);
[[nodiscard]] bool hasCrashLoop(const State &state);
[[nodiscard]] QString exitText(const Container &one);
/// Returns how the project differs from its declaration; empty if it does not.
[[nodiscard]] QString troubleOf(const State &state, const Facts &facts);
[[nodiscard]] bool isUpdating(const State &state, const Facts &facts, Instant now);
/// Returns true if a container does something for which Compose or an operator would wait.
[[nodiscard]] bool isUpdateProgressing(const State &state, const Facts &facts, Instant now);
/// Returns true if exactly the listed containers run, and nobody is about to change that.
[[nodiscard]] bool isSteady(const State &state, const Facts &facts, Instant now);
/// Returns the text of the alarm `container-down`; empty if there is no reason for it.
[[nodiscard]] QString alarmText(const State &state, const Facts &facts, Instant now);
/// Returns the text of the alarm `second-copy`; empty if there is no reason for it.
[[nodiscard]] QString secondCopyText(const State &state, const Facts &facts);

} // namespace clustd::drivers::container_rules
