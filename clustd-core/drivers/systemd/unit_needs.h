#pragma once

#include "drivers/processes/start_needs.h"
#include "drivers/systemd/unit_state.h"

namespace clustd::drivers {

/// Returns a fault for the files, accounts and other units that a unit needs for a start, and that
/// this machine certainly lacks. A running unit needs no start. The call blocks.
/// @param units the driver's unit, and then the service that it triggers, if any
/// @param needs knows what the earlier drivers provide
/// @param within the timeout of the query to systemd
[[nodiscard]] QList<Finding> examineUnitNeeds(SystemdBus &bus, const DriverConfig &driver,
    const QList<UnitState> &units, StartNeeds needs, Duration within);

} // namespace clustd::drivers
