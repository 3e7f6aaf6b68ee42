#pragma once

#include "drivers/systemd/unit_state.h"

/// What a start gate (gate_drop_in.h) means for the checks of a unit. Thread: any.
namespace clustd::drivers {

/// Whether the conditions that systemd has loaded for @p unit include a start permit.
[[nodiscard]] bool hasStartGate(const UnitState &unit);

/// Whether @p dependency is a worker or a mount that a skipped start of @p unit would start on a
/// machine where it does not run anyway. systemd starts the dependencies of a skipped unit too.
[[nodiscard]] bool escapesStartGate(const UnitState &unit, const UnitState &dependency);

} // namespace clustd::drivers
