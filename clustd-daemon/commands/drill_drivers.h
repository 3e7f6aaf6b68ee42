#pragma once

#include "commands/control_session.h"

#include <chrono>

/// Finds out for `clustd drill` whether the drivers work on a new master. Thread: main; blocks.
namespace clustd::daemon {

/// Waits until the master @p id has started each driver that ran on the master in @p before. A
/// master is active without the drivers whose failures it ignores, such as `dns`. Returns what has
/// failed, or an empty string.
[[nodiscard]] QString awaitDriverStarts(ControlSession &session, const QString &id,
    const control::ClusterStatus &before, std::chrono::milliseconds wait);

/// Returns true if machine @p id has the alarm `cannot-serve`.
[[nodiscard]] bool failsPreflight(ControlSession &session, const QString &id);

} // namespace clustd::daemon
