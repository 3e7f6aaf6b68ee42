#pragma once

#include "drivers/contract/exclusive_resource.h"
#include "drivers/systemd/unit_state.h"

/// Decides whether a service unit is as safe frozen as stopped (rule G10). That is the case only if
/// its stop would do nothing but end the processes of its own control group.
namespace clustd::drivers {

/// Returns the units that @p unit pulls in. Some may stop when they are no longer needed.
[[nodiscard]] QStringList dependenciesOf(const UnitState &unit);

/// Returns why @p unit must be stopped instead of frozen, or an empty string.
/// @param dependencies the states of dependenciesOf()
/// @param suspended what the master's drivers own; their units are suspended together with this one
[[nodiscard]] QString freezeObstacle(const UnitState &unit, const QList<UnitState> &dependencies,
    const QList<ExclusiveResource> &suspended);

} // namespace clustd::drivers
