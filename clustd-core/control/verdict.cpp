#include "control/verdict.h"

#include "control/alarm_table.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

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
    return alarmTraitsOf(alarm.code).rank == AlarmRank::Advice;
}

bool isMasterLost(const ClusterStatus &status)
{
    return std::any_of(status.nodes.begin(), status.nodes.end(), [&status](const NodeRow &node) {
        return status.master && node.id == *status.master && node.id != status.self
            && node.state == u"unreachable";
    });
}

} // namespace clustd::control
