#pragma once

#include "control/control_api.h"

/// Facts about the service that all views derive from a status in the same way. Thread: any.
namespace clustd::control {

/// Corrects the reports that a status may have outlived: a silent machine is unreachable, and a
/// suspended service is not healthy. Also fills in NodeRow::dataRole.
[[nodiscard]] ClusterStatus normalized(ClusterStatus status);

/// Returns the driver that makes @p node a primary or a replica, or null.
[[nodiscard]] const DriverRow *replicatedDriver(const NodeRow &node);

/// Returns true if @p node is lagging although its driver has no `max_lag`. It has then missed a
/// whole tenure (D12).
[[nodiscard]] bool hasMissedTenure(const NodeRow &node);

/// Returns the progress of a base backup, or nothing while its size is unknown.
[[nodiscard]] std::optional<int> percentCopied(const CopyRow &copy);

/// Returns "primary", "replica, 56 MB behind" or "copying the data: 26 %", or an empty string if @p
/// node holds no data.
[[nodiscard]] QString dataRoleText(const NodeRow &node);

/// Returns "virtual IP 10.0.0.100 on cm-1; asynchronous replication", or as much as applies.
[[nodiscard]] QString serviceText(const ClusterStatus &status);

} // namespace clustd::control
