#pragma once

#include "election/maintenance_kind.h"

#include <QString>

/// Earlier releases keep the kind of a maintenance in its reason. This file translates what
/// they have stored, and what they and their scripts send and expect. Thread: any.
namespace clustd::control {

[[nodiscard]] election::MaintenanceKind kindOfReason(const QString &reason);
/// Returns the kind of a maintenance that is known to be a turn.
[[nodiscard]] election::MaintenanceKind turnKindOfReason(const QString &reason);
/// Returns @p reason with a mark by which people and those releases recognise a turn.
[[nodiscard]] QString markAsWholeHost(const QString &reason);

} // namespace clustd::control
