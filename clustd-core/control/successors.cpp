#include "control/successors.h"

#include "control/request_limits.h"
#include "control/stopped_replica.h"
#include "control/verdict.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr QStringView kWholeHostMark = u"(whole host)";

bool isOfWholeHost(const QString &reason)
{
    return isRollingUpdateReason(reason) || reason.endsWith(kWholeHostMark);
}

bool hasAlarmAbout(const QString &id, QStringView code, const ClusterStatus &status)
{
    return std::ranges::any_of(status.alarms,
        [&](const AlarmRow &alarm) { return alarm.code == code && alarm.node == id; });
}

/// Returns whether @p node could take over if it were not in maintenance.
bool isFitToTakeOver(const NodeRow &node, const ClusterStatus &status)
{
    return node.id != status.master && node.role != u"witness" && node.isReachable()
        && !node.lagging && !node.learner && !hasStoppedReplica(node)
        && !reportsServiceFault(node, status);
}

} // namespace

bool isRollingUpdateReason(const QString &reason)
{
    return reason.startsWith(u"rolling-update (");
}

bool isInRollingUpdate(const NodeRow &node)
{
    return node.maintenance && node.maintenanceOrder
        && isRollingUpdateReason(node.maintenanceOrder->reason);
}

QString markAsWholeHost(const QString &reason)
{
    if (isOfWholeHost(reason))
        return reason;
    const QString kept = reason.left(kReasonLengthMax - kWholeHostMark.size() - 1);
    return u"%1 %2"_s.arg(kept, kWholeHostMark).trimmed();
}

bool isInHostMaintenance(const NodeRow &node)
{
    return node.maintenance && node.maintenanceOrder
        && isOfWholeHost(node.maintenanceOrder->reason);
}

bool isReportingReplica(const NodeRow &node, const ClusterStatus &status)
{
    const OrderRow order = node.maintenanceOrder.value_or(OrderRow());
    return node.maintenance && order.until.isEmpty() && !isInHostMaintenance(node)
        && (order.reason == u"reporting" || (status.keepsData && node.role == u"standby"));
}

bool mayAdviseMaintenanceOff(const NodeRow &node, const ClusterStatus &status)
{
    return node.maintenance && !isReportingReplica(node, status)
        && !hasAlarmAbout(node.id, u"leave-unfinished", status);
}

bool isSuccessorInMaintenance(const NodeRow &node, const ClusterStatus &status)
{
    return !status.paused && mayAdviseMaintenanceOff(node, status) && isFitToTakeOver(node, status);
}

const NodeRow *findSuccessorInMaintenance(const ClusterStatus &status)
{
    const auto found = std::ranges::find_if(status.nodes,
        [&status](const NodeRow &node) { return isSuccessorInMaintenance(node, status); });
    return found == status.nodes.end() ? nullptr : &*found;
}

bool hasUntriedSuccessor(const ClusterStatus &status)
{
    return !status.paused && std::ranges::any_of(status.nodes, [&status](const NodeRow &node) {
        return !node.maintenance && isFitToTakeOver(node, status);
    });
}

bool isServiceStranded(const ClusterStatus &status)
{
    // The master raises the alarm when it has decided to keep the service. It may still change that
    // decision in favour of an untried machine, for example when a replica has caught up.
    return status.master && hasAlarmAbout(*status.master, u"service-unhealthy", status)
        && !isStopping(status) && !hasUntriedSuccessor(status);
}

bool reportsServiceFault(const NodeRow &node, const ClusterStatus &status)
{
    return !node.healthy || !node.failedStarts.isEmpty()
        || (status.outage && status.outage->failedOn == node.id)
        || hasAlarmAbout(node.id, u"cannot-serve", status);
}

} // namespace clustd::control
