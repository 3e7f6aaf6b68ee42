#pragma once

#include "drivers/contract/finding.h"
#include "drivers/systemd/unit_state.h"

/// Decides whether a fence waits for a unit's clean-up, which is its ExecStopPost= (rule G13).
namespace clustd::drivers {

/// Whether the unit has a clean-up that may release something that the next master needs.
/// @param isDeclaredDispensable the driver has `cleanup: dispensable`
[[nodiscard]] bool hasEssentialCleanUp(const UnitState &unit, bool isDeclaredDispensable);

/// Returns a warning for each of the driver's units whose clean-up can trigger the last resort.
[[nodiscard]] QList<Finding> examineCleanUp(
    const DriverConfig &driver, const QList<UnitState> &units);

} // namespace clustd::drivers
