#include "control/successors.h"

#include "control/cluster_facts.h"
#include "control/verdict.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using election::MaintenanceKind;

namespace {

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

bool holdsTurn(const NodeRow &node)
{
    return isTurn(node.maintenanceKind) || (isTurn(node.claimedKind) && !node.isClaimPending);
}

bool isInRollingUpdate(const NodeRow &node)
{
    return isOfUpdate(node.maintenanceKind)
        || (isOfUpdate(node.claimedKind) && !node.isClaimPending);
}

bool isReporting(MaintenanceKind kind, bool isTimed, bool isStandbyWithData)
{
    return !isTimed
        && (kind == MaintenanceKind::Reporting
            || (kind == MaintenanceKind::Plain && isStandbyWithData));
}

bool isReportingReplica(const NodeRow &node, const ClusterStatus &status)
{
    return node.maintenance
        && isReporting(node.maintenanceKind,
            !node.maintenanceOrder.value_or(OrderRow()).until.isEmpty(),
            status.keepsData && node.role == u"standby");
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
    const NodeRow *found = nullptr;
    for (const NodeRow &node : status.nodes) {
        if ((found == nullptr || found->maintenanceKind == MaintenanceKind::Update)
            && isSuccessorInMaintenance(node, status))
            found = &node;
    }
    return found;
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
