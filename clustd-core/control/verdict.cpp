#include "control/verdict.h"

#include <QStringList>

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

bool isAnyoneMissing(const ClusterStatus &status)
{
    return std::any_of(status.nodes.begin(), status.nodes.end(), [](const NodeRow &node) {
        return node.link == u"down" || node.link == u"refused" || !node.healthy;
    });
}

/// A driver that the role hangs on has ended or fails its check, or has not passed it since, here
/// or on the master before.
bool isServiceDown(const ClusterStatus &status)
{
    // A start that takes longer than this is no moment of a failover any more.
    constexpr std::int64_t kStartingMsMax = 5000;
    if (const std::optional<OutageRow> &outage = status.outage) {
        const bool isOverdue
            = !status.active && !isStopping(status) && outage->forMs >= kStartingMsMax;
        if (isOverdue || !outage->failedOn.isEmpty())
            return true;
    }
    return std::any_of(status.nodes.begin(), status.nodes.end(),
        [&status](const NodeRow &node) { return node.id == status.master && !node.healthy; });
}

} // namespace

bool hasQuorum(const ClusterStatus &status)
{
    return status.election == u"naive" || status.quorum.reachable >= status.quorum.needed;
}

bool isCutOff(const ClusterStatus &status)
{
    if (status.master || status.hearsay || hasQuorum(status) || !status.waitingFor.isEmpty())
        return false;
    return status.election == u"etcd"
        || status.quorum.voters - status.quorum.reachable >= status.quorum.needed;
}

QString brokenLinksText(const std::vector<LinkRow> &links)
{
    if (links.empty())
        return {};
    const QString first
        = u"%1 and %2 cannot reach each other"_s.arg(links.front().from, links.front().to);
    return links.size() == 1
        ? first
        : u"%1, one of %2 such pairs"_s.arg(first, QString::number(links.size()));
}

QString whyNoneMayBeLost(const ClusterStatus &status)
{
    // While a voter is missing, the checks of healthy machines fail too, and would mislead.
    const bool lacksVoter = status.election == u"quorum"
        && status.quorum.reachable < status.quorum.voters
        && status.quorum.reachable <= status.quorum.needed;
    if (!status.redundancyGap.isEmpty() && !lacksVoter)
        return status.redundancyGap;
    if (status.canLose == 0 && !status.brokenLinks.empty())
        return brokenLinksText(status.brokenLinks);
    const bool hasEtcd = status.election == u"etcd";
    if (status.canLose > 0 || !status.master
        || (!hasEtcd && status.quorum.reachable <= status.quorum.needed))
        return {};
    if (status.needsCopies)
        return u"commits would wait for a missing replica"_s;
    QStringList starting;
    for (const NodeRow &node : status.nodes) {
        if (node.state == u"starting")
            starting << node.id;
    }
    // They vote for nobody yet, so the others are too few; in a moment they are enough.
    if (!starting.isEmpty())
        return u"%1 %2 just started"_s.arg(
            starting.join(u", "_s), starting.size() == 1 ? u"has"_s : u"have"_s);
    // If no other replica is left, the list below says more.
    const auto blocking = std::ranges::find(status.nodes, true, &NodeRow::mayBlockFailover);
    const bool hasOtherReplica = std::ranges::any_of(status.nodes, [](const NodeRow &node) {
        return node.state == u"follower" && node.role != u"witness" && !node.lagging;
    });
    if (blocking != status.nodes.end() && hasOtherReplica)
        return u"%1 is in maintenance, and blocks a failover if it has the newest data"_s.arg(
            blocking->id);
    QStringList reasons;
    for (const NodeRow &node : status.nodes) {
        if (node.id == status.master)
            continue;
        if (node.role == u"witness")
            reasons << u"%1 is a witness"_s.arg(node.id);
        else if (node.link != u"self" && node.link != u"up")
            reasons << u"%1 is not connected"_s.arg(node.id.isEmpty() ? node.uri : node.id);
        else if (node.maintenance)
            reasons << u"%1 is in maintenance"_s.arg(node.id);
        else if (node.lagging)
            reasons << u"%1 is further behind than max_lag"_s.arg(node.id);
        else
            reasons << u"%1 cannot run the service"_s.arg(node.id);
    }
    return u"no other machine can take over (%1)"_s.arg(reasons.join(u", "_s));
}

bool isActiveMaster(const ClusterStatus &status)
{
    // A naive election has no lease.
    return status.active && status.master == status.self && status.leaseMsLeft.value_or(1) > 0;
}

bool isStopping(const ClusterStatus &status)
{
    return std::any_of(status.nodes.begin(), status.nodes.end(), [&status](const NodeRow &node) {
        return status.master && node.id == *status.master
            && (node.state == u"demoting" || node.state == u"fencing");
    });
}

bool isSuspended(const ClusterStatus &status)
{
    const NodeRow *master = status.master ? status.find(*status.master) : nullptr;
    return master != nullptr && master->state == u"suspended";
}

QString pendingDriverOfMaster(const ClusterStatus &status)
{
    const NodeRow *master = status.master ? status.find(*status.master) : nullptr;
    if (master == nullptr)
        return {};
    const auto pending = std::ranges::find(master->drivers, true, &DriverRow::isPending);
    return pending == master->drivers.end() ? QString() : pending->name;
}

QString redundancyRefusal(const ClusterStatus &status)
{
    if (status.redundancyGap.isEmpty())
        return {};
    return u"%1, so any machine may hold the only good copy of some data. Wait with 'clustd "
           u"status --wait 10m', or add --ignore-redundancy to accept the risk"_s.arg(
               status.redundancyGap);
}

bool isAdvisory(const AlarmRow &alarm)
{
    return alarm.code == u"near-miss" || alarm.code == u"job-skipped";
}

bool isMasterLost(const ClusterStatus &status)
{
    return std::any_of(status.nodes.begin(), status.nodes.end(), [&status](const NodeRow &node) {
        return status.master && node.id == *status.master && node.id != status.self
            && node.state == u"unreachable";
    });
}

Verdict verdictOf(const ClusterStatus &status)
{
    if (status.hearsay)
        return isServiceDown(status) ? Verdict::NotServed : Verdict::Degraded;
    if (!status.master)
        return Verdict::NoMaster;
    if (!hasQuorum(status))
        return Verdict::NoQuorum;
    if (isMasterLost(status))
        return Verdict::NoMaster;
    if (isServiceDown(status) || isSuspended(status))
        return Verdict::NotServed;
    if (!status.active)
        return Verdict::Starting;
    if (status.paused)
        return Verdict::Paused;
    const bool isWeak = status.canLose == 0 && status.election != u"naive";
    return !std::ranges::all_of(status.alarms, isAdvisory) || isWeak || !status.brokenLinks.empty()
            || isAnyoneMissing(status) || !status.redundancyGap.isEmpty()
            || !pendingDriverOfMaster(status).isEmpty()
        ? Verdict::Degraded
        : Verdict::Ok;
}

} // namespace clustd::control
