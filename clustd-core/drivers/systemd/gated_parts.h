#pragma once

#include "drivers/systemd/gate_drop_in.h"

/// G16: systemd starts the dependencies of a unit even if a gate skips the unit itself. The units
/// that are PartOf= a gated unit therefore get gates too. Thread: any.
namespace clustd::drivers {

/// Returns the services and timers among @p candidates that are, directly or through other parts,
/// PartOf= one of @p gated. It omits those that another unit needs. A pure function.
/// @param others the units of all other drivers on this machine
[[nodiscard]] QList<GatedPart> selectGatedParts(const QList<UnitProperties> &gated,
    const QList<UnitProperties> &candidates, const QList<UnitProperties> &others);

/// Asks systemd for the arguments of selectGatedParts(), and blocks. Errors: System.
[[nodiscard]] Result<QList<GatedPart>> findGatedParts(
    const QList<UnitProperties> &gated, const QStringList &otherUnits, const GateTexts &installed);

} // namespace clustd::drivers
