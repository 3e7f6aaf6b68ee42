#pragma once

#include "control/diagnosis.h"

/// What a diagnosis means for one machine and its drivers. Every view displays this result.
/// Thread: any.
namespace clustd::control {

/// Unlike NodeRow::healthy, this also covers a machine that has not failed but could not take over.
/// The worst known value comes first.
enum class MachineHealth { Unknown, Unhealthy, NotServing, Joining, Lagging, Warning, Healthy };

/// @p node must be a row of the normalized status that @p diagnosis judges.
[[nodiscard]] MachineHealth healthOf(const NodeRow &node, const Diagnosis &diagnosis);
/// Returns "healthy", "not serving" and so on, or "-" if the health is unknown.
[[nodiscard]] QString toText(MachineHealth health);

/// Returns the problems that concern @p node, the worst first. Advice is left out.
[[nodiscard]] std::vector<Problem> problemsOf(const NodeRow &node, const Diagnosis &diagnosis);

/// Returns the problem for which a start of @p driver on @p node would probably fail, or null.
[[nodiscard]] const Problem *startObstacleOf(
    const DriverRow &driver, const NodeRow &node, const Diagnosis &diagnosis);
/// Returns true if @p driver is pending or has a startObstacleOf().
[[nodiscard]] bool isUnready(
    const DriverRow &driver, const NodeRow &node, const Diagnosis &diagnosis);

} // namespace clustd::control
