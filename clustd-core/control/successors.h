#pragma once

#include "control/control_api.h"

/// Tells the kinds of maintenance apart, and finds the machines that could end an outage.
/// Thread: any.
namespace clustd::control {

/// H2: whether the host of @p node may go down, because it has a turn or a granted claim.
[[nodiscard]] bool holdsTurn(const NodeRow &node);
[[nodiscard]] bool isInRollingUpdate(const NodeRow &node);

/// Returns whether @p node is in maintenance so that it is never promoted, as
/// docs/POSTGRESQL-REPLICAS.md describes. Its kind identifies it until it has the role standby.
/// The role identifies it afterwards, because a repeated `maintenance on` replaces the kind.
[[nodiscard]] bool isReportingReplica(const NodeRow &node, const ClusterStatus &status);
/// Applies that rule to a machine in maintenance, without a status.
[[nodiscard]] bool isReporting(
    election::MaintenanceKind kind, bool isTimed, bool isStandbyWithData);

/// Returns whether @p node is expected to return from its maintenance. That excludes a reporting
/// replica, and a departing machine, whose `clustd leave` would be cancelled.
[[nodiscard]] bool mayAdviseMaintenanceOff(const NodeRow &node, const ClusterStatus &status);

/// Returns whether @p node is healthy, and only such a maintenance keeps it from taking over. That
/// is never so during a pause.
[[nodiscard]] bool isSuccessorInMaintenance(const NodeRow &node, const ClusterStatus &status);
/// Returns the first such machine, or null. One that is being updated is the last choice.
[[nodiscard]] const NodeRow *findSuccessorInMaintenance(const ClusterStatus &status);

/// Returns whether a machine other than the master may still take over. A machine on which the
/// service has failed, or which reports that it cannot run the service, does not count.
[[nodiscard]] bool hasUntriedSuccessor(const ClusterStatus &status);

/// Returns whether the service has failed on the master, and is not about to move elsewhere.
[[nodiscard]] bool isServiceStranded(const ClusterStatus &status);

/// Returns whether @p node reports a failure of the service or of a preflight check.
[[nodiscard]] bool reportsServiceFault(const NodeRow &node, const ClusterStatus &status);

} // namespace clustd::control
