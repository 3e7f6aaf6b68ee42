#pragma once

#include "control/control_api.h"

#include <functional>
#include <optional>

namespace clustd::node {

/// Adds the alarm `slot-not-ready` for each machine whose promotion would lose a failover slot.
/// One ready replica is not enough, because maintenance and a failover may choose any other.
///
/// The alarm is derived with the rest of the status. If each replica raised it, the status could
/// say OK until that report arrived.
/// @param slotsOf returns a machine's usable slots, or nothing if it does not report them
void addSlotNotReadyAlarms(control::ClusterStatus &status,
    const std::function<std::optional<QStringList>(const QString &id)> &slotsOf);

} // namespace clustd::node
