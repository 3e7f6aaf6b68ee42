#include "control/service_facts.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

bool runsOn(const DriverRow &driver, QStringView place)
{
    const auto key = driver.keys.find(u"run_on"_s);
    return key != driver.keys.end() && key->second == place;
}

void markUnreachable(NodeRow &node)
{
    node.state = u"unreachable"_s;
    node.healthy = false;
    node.drivers.clear();
    node.dataRole.clear();
    node.delays.reset();
    node.probe.reset();
}

void markSuspended(NodeRow &node)
{
    node.healthy = false;
    for (DriverRow &driver : node.drivers) {
        if (driver.isUp() && !runsOn(driver, u"all")) {
            driver.state = u"suspended"_s;
            driver.healthy = false;
        }
    }
}

} // namespace

ClusterStatus normalized(ClusterStatus status)
{
    for (NodeRow &node : status.nodes) {
        if (const DriverRow *driver = replicatedDriver(node); driver && driver->isUp())
            node.dataRole = driver->state == u"promoted" ? u"primary"_s : u"replica"_s;
        if (node.link == u"suspect" || node.state == u"unreachable") {
            markUnreachable(node);
            status.active = status.active && node.id != status.master;
        } else if (node.state == u"suspended") {
            markSuspended(node);
        }
    }
    return status;
}

const DriverRow *replicatedDriver(const NodeRow &node)
{
    const auto found = std::ranges::find_if(node.drivers, [](const DriverRow &driver) {
        return runsOn(driver, u"promotable") || driver.state == u"promoted" || driver.lagBytes
            || driver.copy;
    });
    return found == node.drivers.end() ? nullptr : &*found;
}

bool hasMissedTenure(const NodeRow &node)
{
    const DriverRow *driver = replicatedDriver(node);
    return node.lagging && driver != nullptr && driver->type == u"exec";
}

std::optional<int> percentCopied(const CopyRow &copy)
{
    if (copy.totalBytes <= 0)
        return std::nullopt;
    return int(std::clamp(double(copy.doneBytes) * 100 / double(copy.totalBytes), 0.0, 100.0));
}

QString dataRoleText(const NodeRow &node)
{
    const DriverRow *driver = replicatedDriver(node);
    if (driver != nullptr && driver->copy) {
        const std::optional<int> percent = percentCopied(*driver->copy);
        return percent ? u"copying the data: %1 %"_s.arg(*percent) : u"copying the data"_s;
    }
    if (node.dataRole != u"replica" || driver == nullptr || !driver->lagBytes)
        return node.dataRole;
    return u"replica, %1 MB behind"_s.arg(*driver->lagBytes / (1 << 20));
}

QString serviceText(const ClusterStatus &status)
{
    QStringList parts;
    if (!status.virtualIps.isEmpty()) {
        parts << u"virtual IP "_s + status.virtualIps.join(u", "_s);
        if (status.master && status.active)
            parts.last() += u" on "_s + *status.master;
    }
    if (!status.replication.isEmpty()) {
        parts << status.replication + u" replication"_s;
        if (status.replication == u"synchronous" && status.active && !status.synchronous)
            parts.last() += u" (not in effect yet)"_s;
    }
    return parts.join(u"; "_s);
}

} // namespace clustd::control
