#pragma once

#include "control/control_api.h"

/// Finds the machines that could end an outage, and decides when a remedy may name `clustd
/// maintenance off`. Thread: any.
namespace clustd::control {

/// Returns whether @p reason is that of a maintenance which the script `rolling-update` has begun.
[[nodiscard]] bool isRollingUpdateReason(const QString &reason);
[[nodiscard]] bool isInRollingUpdate(const NodeRow &node);

/// Returns @p reason with the mark of `clustd maintenance on --all`.
[[nodiscard]] QString markAsWholeHost(const QString &reason);
/// Returns whether the reason of the maintenance has that mark, or is that of a rolling update. The
/// machine is then expected to go down, and it is no reporting replica.
[[nodiscard]] bool holdsTurn(const NodeRow &node);

/// Returns whether @p node is in maintenance so that it is never promoted, as
/// docs/POSTGRESQL-REPLICAS.md describes. Its reason identifies it until it has the role standby.
/// The role identifies it afterwards, because a repeated `maintenance on` replaces the reason.
[[nodiscard]] bool isReportingReplica(const NodeRow &node, const ClusterStatus &status);

/// Returns whether @p node is in a maintenance that a remedy may advise to end. That excludes a
/// reporting replica, and a departing machine, whose `clustd leave` would be cancelled.
[[nodiscard]] bool mayAdviseMaintenanceOff(const NodeRow &node, const ClusterStatus &status);

/// Returns whether @p node is healthy, and only such a maintenance keeps it from taking over. That
/// is never so during a pause.
[[nodiscard]] bool isSuccessorInMaintenance(const NodeRow &node, const ClusterStatus &status);
/// Returns the first such machine, or null.
[[nodiscard]] const NodeRow *findSuccessorInMaintenance(const ClusterStatus &status);

/// Returns whether a machine other than the master may still take over. A machine on which the
/// service has failed, or which reports that it cannot run the service, does not count.
[[nodiscard]] bool hasUntriedSuccessor(const ClusterStatus &status);

/// Returns whether the service has failed on the master, and is not about to move elsewhere.
[[nodiscard]] bool isServiceStranded(const ClusterStatus &status);

/// Returns whether @p node reports a failure of the service or of a preflight check.
[[nodiscard]] bool reportsServiceFault(const NodeRow &node, const ClusterStatus &status);

} // namespace clustd::control
