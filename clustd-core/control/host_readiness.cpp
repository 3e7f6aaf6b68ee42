#include "control/host_readiness.h"

#include "control/diagnosis.h"
#include "control/failover_slot_alarm.h"
#include "control/stopped_replica.h"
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

// Each whyNot function returns a clause about the machine, or an empty string.

QString whyNotJoined(const NodeRow &node)
{
    if (!node.isReachable())
        return u"%1 is unreachable"_s.arg(node.name());
    if (node.state == u"starting")
        return u"%1 has just started"_s.arg(node.id);
    if (node.learner)
        return u"the data on %1 have not caught up yet"_s.arg(node.id);
    return hasStoppedReplica(node) ? u"the replica on %1 has stopped"_s.arg(node.id) : QString();
}

QString whyNotInService(const NodeRow &node)
{
    return node.maintenance && node.isReachable() ? u"%1 is in maintenance"_s.arg(node.id)
                                                  : whyNotJoined(node);
}

/// A machine in maintenance still votes. Its vote does not count if its host is about to go down,
/// or if it may have the newest data, because it would then block the election.
QString whyNotVoting(const NodeRow &node, const ClusterStatus &status)
{
    return status.keepsData || isInHostMaintenance(node) ? whyNotInService(node)
                                                         : whyNotJoined(node);
}

QString whyNotReplicating(const NodeRow &node, const ClusterStatus &status)
{
    const DriverRow *data = findBy(node.drivers, &DriverRow::type, u"postgresql");
    if (data != nullptr && !data->isUp())
        return u"%1 does not run on %2"_s.arg(data->name, node.id);
    return describeAlarm(node, status,
        {u"replica-not-whole"_s, u"replica-not-streaming"_s, u"commits-missing"_s,
            u"unlisted-master"_s});
}

/// Assumes that @p node has joined, and ignores its maintenance.
QString whyNotAbleToServe(const NodeRow &node, const ClusterStatus &status)
{
    if (!node.healthy)
        return u"%1 is unhealthy"_s.arg(node.id);
    if (node.isUnchecked)
        return u"%1 has not finished its preflight checks"_s.arg(node.id);
    if (node.lagging)
        return u"the replica on %1 is too far behind"_s.arg(node.id);
    if (QString why = whyNotReplicating(node, status); !why.isEmpty())
        return why;
    return describeAlarm(node, status, {u"cannot-serve"_s, u"mount-slow"_s});
}

QString whyNotSuccessor(const NodeRow &node, const ClusterStatus &status)
{
    if (node.role == u"witness")
        return u"%1 is a witness"_s.arg(node.name());
    const QString why = whyNotInService(node);
    return why.isEmpty() ? whyNotAbleToServe(node, status) : why;
}

/// Returns an obstacle unless at least @p needed of @p machines pass @p whyNot.
template <typename WhyNot>
QString requireAtLeast(qsizetype needed, const std::vector<NodeRow> &machines,
    const QString &consequence, WhyNot whyNot)
{
    QStringList reasons;
    for (const NodeRow &node : machines)
        reasons << whyNot(node);
    if (reasons.removeAll(QString()) >= needed)
        return {};
    return reasons.isEmpty() ? consequence
                             : u"%1, because %2"_s.arg(consequence, reasons.join(u" and "_s));
}

/// A commit needs a copy in every majority (D3). If only two voters store data, the survivor may
/// commit alone (D4).
QString whyCommitsWouldWait(std::vector<NodeRow> otherVoters, const ClusterStatus &status)
{
    const qsizetype withData = std::ranges::count_if(status.nodes, [&status](const NodeRow &node) {
        return node.role == u"voter" && status.set.voters.contains(node.id);
    });
    if (!status.synchronous || withData <= 2)
        return {};
    std::erase_if(otherVoters, [](const NodeRow &node) { return node.role == u"witness"; });
    return requireAtLeast(std::min<qsizetype>(status.quorum.needed, withData), otherVoters,
        u"commits would wait for a replica"_s, [&status](const NodeRow &node) {
            for (const QString &why : {whyNotInService(node), whyNotReplicating(node, status)}) {
                if (!why.isEmpty())
                    return why;
            }
            return describeAlarm(node, status, {u"replay-held-up"_s});
        });
}

QStringList obstaclesAmongOthers(const ClusterStatus &status, StopWaivers waivers)
{
    std::vector<NodeRow> others = status.nodes;
    std::erase_if(others, [&status](const NodeRow &node) { return node.id == status.self; });
    if (waivers.acceptsDowntime && others.size() < 2)
        return {others.empty() ? QString() : whyNotJoined(others.front())};

    QStringList obstacles;
    if (status.master == status.self)
        obstacles << requireAtLeast(1, others, u"no other machine can take over"_s,
            [&status](const NodeRow &node) { return whyNotSuccessor(node, status); });
    if (status.election != u"quorum" || !status.set.voters.contains(status.self))
        return obstacles;
    std::erase_if(
        others, [&status](const NodeRow &node) { return !status.set.voters.contains(node.id); });
    const QString quorum
        = requireAtLeast(status.quorum.needed, others, u"too few voters would remain"_s,
            [&status](const NodeRow &node) { return whyNotVoting(node, status); });
    return obstacles << (quorum.isEmpty() ? whyCommitsWouldWait(others, status) : quorum);
}

/// Only `can_lose` accounts for slow links, etcd's members and unlisted voters. It says nothing
/// about them while a machine's own state explains it.
bool isToleranceLostOtherwise(const ClusterStatus &status)
{
    const bool isSuspected = status.election == u"etcd" || status.needsCopies
        || findBy(status.alarms, &AlarmRow::code, u"link-slow") != nullptr;
    return isSuspected && status.canLoseIfRepaired.value_or(status.canLose) == 0
        && status.redundancyGap.isEmpty() && status.election != u"naive"
        && std::ranges::all_of(status.nodes, [&status](const NodeRow &node) {
               return node.role == u"witness" || isReportingReplica(node, status)
                   || whyNotSuccessor(node, status).isEmpty();
           });
}

/// Returns the worst problem unless this machine sees a master that serves.
QString whyNotServed(const ClusterStatus &status)
{
    const Diagnosis diagnosis = diagnose(status);
    if (diagnosis.verdict <= Verdict::Paused && status.master)
        return {};
    const Problem *worst = diagnosis.worst();
    return worst != nullptr ? u"%1: %2"_s.arg(diagnosis.word, worst->cause) : diagnosis.word;
}

/// If the service has failed on all candidates, a machine that cannot run it either is not missed.
bool isOutageIndependentOf(const NodeRow &self, const ClusterStatus &status)
{
    return hasQuorum(status) && isServiceStranded(status)
        && (self.role == u"witness" || isReportingReplica(self, status)
            || reportsServiceFault(self, status));
}

} // namespace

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
        obstacles << status.redundancyGap;
    for (const LinkRow &link : status.brokenLinks) {
        if (link.from != self->id && link.to != self->id)
            obstacles << brokenLinksText({link});
    }
    for (const NodeRow &node : status.nodes) {
        if (node.id == self->id)
            continue;
        if (isInRollingUpdate(node))
            obstacles << u"%1 is in the maintenance of a rolling update"_s.arg(node.id);
        obstacles << describeAlarm(node, status, {kSlotNotReadyCode, u"etcd-unreachable"_s});
    }
    if (findBy(status.alarms, &AlarmRow::code, u"etcd-member-down") != nullptr)
        obstacles << u"a member of etcd is down"_s;
    obstacles << obstaclesAmongOthers(status, waivers);
    obstacles.removeAll(QString());
    const bool isWaived = waivers.acceptsDowntime && status.nodes.size() < 3;
    if (obstacles.isEmpty() && !isWaived && isToleranceLostOtherwise(status)) {
        const Diagnosis diagnosis = diagnose(status);
        obstacles << u"the cluster can lose no machine"_s
                + (diagnosis.worst() != nullptr ? u": "_s + diagnosis.worst()->cause : QString());
    }
    return obstacles;
}

QStringList obstaclesToBeingBack(const ClusterStatus &status, bool ignoresMaintenance)
{
    const NodeRow *self = status.find(status.self);
    if (self == nullptr)
        return {u"the status does not list this machine"_s};
    const bool isReporting = isReportingReplica(*self, status);
    QStringList obstacles{whyNotServed(status), status.redundancyGap,
        isReporting || ignoresMaintenance ? whyNotJoined(*self) : whyNotInService(*self)};
    if (self->role != u"witness")
        obstacles << (isReporting ? whyNotReplicating(*self, status)
                                  : whyNotAbleToServe(*self, status));
    obstacles << describeAlarm(*self, status, {kSlotNotReadyCode, u"check-failed"_s});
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

bool isReadySuccessor(const NodeRow &node, const ClusterStatus &status)
{
    return node.id != status.master && whyNotSuccessor(node, status).isEmpty();
}

} // namespace clustd::control
