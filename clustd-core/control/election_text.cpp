#include "control/election_text.h"

#include "control/verdict.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

bool isMachineConnected(const NodeRow &node)
{
    return node.link == u"self" || node.link == u"up";
}

/// Whether an ordinary election would have ended by now. A machine that has seen no master since
/// its start knows of no outage, so the uptimes decide.
bool isElectionOverdue(const ClusterStatus &status)
{
    const std::int64_t limitMs = 2 * status.failoverWithinMs;
    return (!status.outage || status.outage->forMs > limitMs)
        && std::ranges::all_of(status.nodes, [limitMs](const NodeRow &node) {
               return !isMachineConnected(node) || node.uptimeS > limitMs / 1000;
           });
}

QString joinLearnerIds(const ClusterStatus &status)
{
    QStringList ids;
    for (const NodeRow &node : status.nodes) {
        if (node.learner && isMachineConnected(node))
            ids << node.id;
    }
    return ids.join(u", "_s);
}

} // namespace

QString electionStateText(const ClusterStatus &status, const QString &refusal)
{
    const bool isOverdue = isElectionOverdue(status);
    const bool hasCandidate = findBy(status.nodes, &NodeRow::state, u"candidate");
    if (!refusal.isEmpty())
        return u"this machine has not won an election: "_s + refusal;
    if (hasCandidate && !isOverdue)
        return u"an election is in progress"_s;
    if (status.outage && !status.outage->failedOn.isEmpty())
        return u"the service failed on %1, and no machine has started it since"_s.arg(
            status.outage->failedOn);
    if (!isOverdue)
        return u"waiting for the next election"_s;
    const QString learners = joinLearnerIds(status);
    return learners.isEmpty()
        ? u"no machine has won an election"_s
        : u"no machine has won an election: the data on %1 are new or restored, and may lack committed writes"_s
              .arg(learners);
}

QString electionRemedy(const ClusterStatus &status)
{
    if (status.master || status.hearsay || status.paused || !hasQuorum(status))
        return {};
    QStringList missing;
    QStringList unhealthy;
    for (const NodeRow &node : status.nodes) {
        if (node.role == u"witness")
            continue;
        if (!isMachineConnected(node))
            missing << (node.id.isEmpty() ? node.uri : node.id);
        else if (node.maintenance && !node.lagging)
            return u"'clustd maintenance off %1'"_s.arg(node.id);
        else if (!node.healthy || (status.outage && status.outage->failedOn == node.id))
            unhealthy << node.id;
    }
    if (!isElectionOverdue(status) || !status.waitingFor.isEmpty())
        return {};
    if (!missing.isEmpty())
        return u"start or reconnect %1"_s.arg(missing.join(u", "_s))
            + (status.keepsData ? u"; if the newest data are lost, run 'clustd switchover --to ID "
                                  u"--accept-loss'"_s
                                : QString());
    if (!unhealthy.isEmpty())
        return u"repair the service on %1; 'clustd events' shows how it failed"_s.arg(
            unhealthy.join(u", "_s));
    if (!joinLearnerIds(status).isEmpty() || std::ranges::any_of(status.nodes, &NodeRow::lagging))
        return u"if no database is still starting, choose the machine with the newest data: 'clustd switchover --to ID --accept-loss'. Writes that it lacks are lost"_s;
    return u"run 'clustd explain' on each machine to see why it does not take over"_s;
}

} // namespace clustd::control
