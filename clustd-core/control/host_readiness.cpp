#include "control/host_readiness.h"

#include "control/cluster_facts.h"
#include "control/diagnosis.h"
#include "control/failover_slot_alarm.h"
#include "control/successors.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the first of the alarms @p codes that is about @p node, as a clause, or an empty string.
QString describeAlarm(const NodeRow &node, const ClusterStatus &status, const QStringList &codes)
{
    for (const AlarmRow &alarm : status.alarms) {
        if (alarm.node == node.id && codes.contains(alarm.code))
            return u"%1 has the alarm %2"_s.arg(node.id, alarm.code);
    }
    return {};
}

/// R9: a check that times out needs several seconds to use up its retries.
QString whyRedundancyIsInDoubt(const ClusterStatus &status)
{
    if (!status.redundancyGap.isEmpty())
        return status.redundancyGap;
    for (const NodeRow &node : status.nodes) {
        for (const DriverRow &driver : node.drivers) {
            if (driver.isRedundancy && driver.hasLastRunFailed)
                return u"the redundancy check %1 has just failed on %2"_s.arg(driver.name, node.id);
        }
    }
    return {};
}

/// If the service has failed on all candidates, a machine that cannot run it either is not missed.
bool isOutageIndependentOf(const NodeRow &self, const ClusterStatus &status)
{
    return hasQuorum(status) && isServiceStranded(status)
        && (self.role == u"witness" || isReportingReplica(self, status)
            || reportsServiceFault(self, status));
}

/// Returns the remedies for the obstacles that do not pass by themselves.
QStringList adviceOnTurns(const ClusterStatus &status)
{
    const QString free = u"if %1 will not return, free its turn with 'clustd maintenance off %1'"_s;
    QStringList advice;
    for (const NodeRow &node : status.nodes) {
        // With `quorum`, an absent machine counts as lost even without a turn.
        if (!node.isReachable() && holdsTurn(node)
            && (isInRollingUpdate(node) || status.election == u"etcd"))
            advice << free.arg(node.id);
        if (node.id == status.self || !isReportingReplica(node, status))
            continue;
        if (status.election == u"quorum" && status.set.voters.contains(node.id))
            advice << u"give the reporting replica %1 the role standby"_s.arg(node.id);
        else if (findBy(status.etcdMembers, &EtcdMemberRow::machine, node.id) != nullptr)
            advice
                << u"%1 takes no turns, so use a plain maintenance there instead of 'reporting'"_s
                       .arg(node.id);
    }
    for (const EtcdMemberRow &member : status.etcdMembers) {
        if (member.holder.contains(u'/') && member.machine != status.self)
            advice << free.arg(member.holder);
    }
    return advice;
}

} // namespace

QString whyNotServed(const ClusterStatus &status)
{
    const Diagnosis diagnosis = diagnose(status);
    if (diagnosis.verdict <= Verdict::Paused && status.master)
        return {};
    const Problem *worst = diagnosis.worst();
    return worst != nullptr ? u"%1: %2"_s.arg(diagnosis.word, worst->cause) : diagnosis.word;
}

QString whyIndispensable(const ClusterStatus &status, bool acceptsDowntime)
{
    return QString::fromStdString(election::obstacleToStop(
        factsOf(status), NodeId{status.self.toStdString()}, acceptsDowntime));
}

QStringList obstaclesToStop(const ClusterStatus &status, StopWaivers waivers)
{
    const NodeRow *self = status.find(status.self);
    if (self == nullptr)
        return {u"the status does not list this machine"_s};
    QStringList obstacles;
    if (status.paused)
        obstacles << u"the cluster is paused"_s;
    if (!isOutageIndependentOf(*self, status))
        obstacles << whyNotServed(status);
    if (status.newSet)
        obstacles << u"the voter set is changing"_s;
    if (status.reloading)
        obstacles << u"the drivers have not finished a reload"_s;
    if (!waivers.ignoresRedundancy)
        obstacles << whyRedundancyIsInDoubt(status);
    for (const NodeRow &node : status.nodes) {
        if (node.id == self->id)
            continue;
        if (isInRollingUpdate(node))
            obstacles << u"%1 is in the maintenance of a rolling update"_s.arg(node.id);
        if (!waivers.acceptsSlotLoss)
            obstacles << describeAlarm(node, status, {kSlotNotReadyCode});
    }
    obstacles << whyIndispensable(status, waivers.acceptsDowntime);
    obstacles.removeAll(QString());
    if (!obstacles.isEmpty())
        obstacles << adviceOnTurns(status);
    return obstacles;
}

QStringList unfinishedUpdatesOfOthers(const ClusterStatus &status)
{
    QStringList obstacles;
    for (const NodeRow &node : status.nodes) {
        if (blocksUpdates(node.updateStage) && node.id == status.self)
            return {};
        if (blocksUpdates(node.updateStage))
            obstacles << (node.updateStage == election::UpdateStage::Stopped
                    ? u"the update of %1 has stopped"_s
                    : u"the update of %1 has not finished"_s)
                             .arg(node.id);
    }
    return obstacles;
}

QStringList obstaclesToUpdate(const ClusterStatus &status)
{
    QStringList obstacles = unfinishedUpdatesOfOthers(status);
    for (const NodeRow &node : status.nodes) {
        if (node.id == status.self)
            continue;
        if (!node.isReachable())
            obstacles << u"%1 is unreachable"_s.arg(node.name());
        else if (!node.supportsUpdates)
            obstacles << u"%1 runs a version of clustd without 'host update'"_s.arg(node.id);
        else if (node.claimedKind == election::MaintenanceKind::Leaving)
            obstacles << u"%1 is leaving"_s.arg(node.id);
        else if (holdsTurn(node) && !isInRollingUpdate(node))
            obstacles << u"%1 has its turn"_s.arg(node.id);
    }
    return obstacles;
}

bool isUpdatedHostNeeded(const ClusterStatus &status)
{
    const NodeRow *self = status.find(status.self);
    return self != nullptr && isOfUpdate(self->maintenanceKind) && self->role != u"witness"
        && !status.paused && !status.hearsay && hasQuorum(status)
        && !whyNotServed(status).isEmpty();
}

QStringList obstaclesToBeingBack(const ClusterStatus &status, bool ignoresMaintenance)
{
    const NodeRow *self = status.find(status.self);
    if (self == nullptr)
        return {u"the status does not list this machine"_s};
    const bool isReporting = isReportingReplica(*self, status);
    using namespace election;
    const unsigned abilities = kVotes | kReplicates | (isReporting ? 0U : kCampaigns | kServes);
    QStringList obstacles{whyNotServed(status), status.redundancyGap,
        QString::fromStdString(whyUnable(factsOf(*self, status), abilities,
            {.ignoresFailedStarts = true,
                .ignoresMaintenance = isReporting || ignoresMaintenance,
                .ignoresRole = true}))};
    obstacles << describeAlarm(*self, status, {kSlotNotReadyCode, u"check-failed"_s});
    for (const EtcdMemberRow &member : status.etcdMembers) {
        if (member.machine == self->id && member.isDown)
            obstacles << u"the etcd member %1 on this host is down"_s.arg(member.name);
    }
    for (const DriverRow &driver : self->drivers) {
        if (!driver.healthy || driver.isPending)
            obstacles << u"%1 does not work on %2"_s.arg(driver.name, self->id);
    }
    for (const LinkRow &link : status.brokenLinks) {
        if (link.from == self->id || link.to == self->id)
            obstacles << brokenLinksText({link});
    }
    obstacles.removeAll(QString());
    return obstacles;
}

} // namespace clustd::control
