#include "control/successors.h"

#include "control/cluster_facts.h"
#include "control/request_limits.h"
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

/// Returns whether @p node could take over, now or in a moment, if it were not in maintenance.
bool isAlternative(const NodeRow &node, const ClusterStatus &status)
{
    return node.id != status.master
        && canTakeOver(node, status, {.ignoresMaintenance = true, .ignoresTransients = true});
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

bool holdsTurn(const NodeRow &node)
{
    return node.maintenance && node.maintenanceOrder
        && isOfWholeHost(node.maintenanceOrder->reason);
}

bool isReportingReplica(const NodeRow &node, const ClusterStatus &status)
{
    const OrderRow order = node.maintenanceOrder.value_or(OrderRow());
    return node.maintenance && order.until.isEmpty() && !holdsTurn(node)
        && (order.reason == u"reporting" || (status.keepsData && node.role == u"standby"));
}

bool mayAdviseMaintenanceOff(const NodeRow &node, const ClusterStatus &status)
{
    return node.maintenance && !isReportingReplica(node, status)
        && !hasAlarmAbout(node.id, u"leave-unfinished", status);
}

bool isSuccessorInMaintenance(const NodeRow &node, const ClusterStatus &status)
{
    return !status.paused && mayAdviseMaintenanceOff(node, status) && isAlternative(node, status);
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
        return !node.maintenance && isAlternative(node, status);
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
    const election::MachineFacts facts = factsOf(node, status);
    return facts.has(election::Impairment::FailedStart)
        || facts.has(election::Impairment::CannotServe);
}

} // namespace clustd::control
