#pragma once

#include "drivers/contract/finding.h"
#include "drivers/systemd/gate_drop_in.h"

#include <functional>

/// clustd stops and gates the parts of a unit (gated_parts.h), but starts only the unit. A part
/// that this start does not pull in therefore runs on no machine. Thread: any that may block.
namespace clustd::drivers {

using UnitQuery = std::function<Result<QList<UnitProperties>>(const QStringList &units)>;

/// Returns a warning for each of @p parts that a start of @p gated neither pulls in nor triggers,
/// directly or through other units. Returns nothing if @p show fails.
[[nodiscard]] QList<Finding> warnAboutUnstartedParts(
    const QList<UnitProperties> &gated, QList<GatedPart> parts, const UnitQuery &show);

/// Asks systemd for the arguments of warnAboutUnstartedParts(), and returns its result.
/// @param foreignUnits the units of the other instances' drivers
[[nodiscard]] QList<Finding> findUnstartedParts(
    const ConfiguredUnits &units, const QStringList &foreignUnits);

} // namespace clustd::drivers
