#include "control/election_text.h"

#include "util/find_by.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

QString joinLearnerIds(const ClusterStatus &status)
{
    QStringList ids;
    for (const NodeRow &node : status.nodes) {
        if (node.learner && node.isReachable())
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
    for (const NodeRow &node : status.nodes) {
        if (!node.waitsFor.isEmpty())
            return u"after a clean shutdown, %1 is waiting for %2"_s.arg(
                node.id, node.waitsFor.join(u", "_s));
    }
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

/// A machine that has seen no master since its start knows of no outage, so the uptimes decide.
bool isElectionOverdue(const ClusterStatus &status)
{
    const std::int64_t limitMs = 2 * status.failoverWithinMs;
    return !status.master && (!status.outage || status.outage->forMs > limitMs)
        && std::ranges::all_of(status.nodes, [limitMs](const NodeRow &node) {
               return !node.isReachable() || node.uptimeS > limitMs / 1000;
           });
}

} // namespace clustd::control
