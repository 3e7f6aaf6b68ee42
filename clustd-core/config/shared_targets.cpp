#include "config/shared_targets.h"

#include "drivers/contract/driver_type.h"
#include "util/words.h"

#include <QHostAddress>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

QStringList targetsIn(const yaml::YamlNode &node)
{
    if (node.kind == yaml::YamlNode::Kind::Scalar)
        return {node.text};
    QStringList targets;
    for (const yaml::YamlNode &child : node.children)
        targets += targetsIn(child);
    return targets;
}

bool isVirtualIpOf(const Config &config, const QString &target)
{
    return std::ranges::any_of(config.drivers, [&target](const drivers::DriverConfig &driver) {
        return std::ranges::any_of(driver.type->virtualIps(driver.own), [&](const QString &vip) {
            return QHostAddress(vip.section(u'/', 0, 0)) == QHostAddress(target);
        });
    });
}

} // namespace

void warnOfSharedTargets(const yaml::Section &top, const Config &config, yaml::Reading &reading)
{
    const yaml::YamlNode *list = top.find(u"drivers"_s);
    if (list == nullptr || !reading.findings.faults.isEmpty())
        return;
    const bool isFileShared = !reading.lines.contains(u"cluster.id"_s)
        && !reading.lines.contains(u"server.remote_address"_s);
    for (std::size_t i = 0; i < list->children.size(); ++i) {
        const auto driver
            = yaml::Section::ofAnyKeys(&list->children[i], u"drivers[%1]"_s.arg(i), reading);
        const yaml::YamlNode *node = driver.find(u"target"_s);
        if (node == nullptr || !(driver.has(u"record"_s) || driver.has(u"read_back"_s)))
            continue;
        const bool isForAll = isFileShared && node->kind != yaml::YamlNode::Kind::Map;
        const QStringList targets = targetsIn(*node);
        const auto shared = std::ranges::find_if(targets, [&](const QString &target) {
            return (isForAll || targets.count(target) > 1) && !isVirtualIpOf(config, target);
        });
        if (shared != targets.end())
            driver.warn(u"target"_s,
                u"is %1 for more than one machine, so clients would not follow a failover"_s.arg(
                    quoted(*shared)),
                u"give each machine its own: {web-1: ..., web-2: ...}"_s);
    }
}

} // namespace clustd::config
