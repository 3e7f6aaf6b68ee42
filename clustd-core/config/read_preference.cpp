#include "config/sections.h"
#include "util/words.h"

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::int64_t kDefaultMachinePriority = 100;

QStringList readNameList(
    const Section &cluster, const QString &key, const QString &what, Reading &reading)
{
    QStringList names;
    const std::vector<YamlNode> elements = cluster.list(key);
    for (std::size_t i = 0; i < elements.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(cluster.path(key)).arg(i);
        if (const auto name = elementText(elements[i], path, what, reading))
            names += *name;
    }
    return names;
}

bool matchesIdOrHost(const QString &name, const std::optional<NodeId> &id, const QUrl &uri)
{
    const QString known = id ? QString::fromStdString(id->value()) : QString();
    return (id && name.compare(known, Qt::CaseInsensitive) == 0)
        || name.compare(uri.host(), Qt::CaseInsensitive) == 0;
}

/// The priority of a machine according to `cluster.prefer`. The earlier it is listed, the higher
/// its priority. Unlisted machines have the default priority.
std::int64_t priorityFromPreferList(
    const QStringList &preferred, const std::optional<NodeId> &id, const QUrl &uri)
{
    const auto found = std::find_if(preferred.begin(), preferred.end(),
        [&](const QString &name) { return matchesIdOrHost(name, id, uri); });
    return kDefaultMachinePriority + (preferred.end() - found);
}

void readPreferredMachines(const Section &cluster, Config &config, Reading &reading)
{
    Cluster &c = config.cluster;
    const QString key = u"prefer"_s;
    const bool hasPriority = cluster.has(u"priority"_s) || c.priority != kDefaultMachinePriority
        || std::any_of(c.machines.begin(), c.machines.end(),
            [](const Machine &machine) { return machine.priority.has_value(); });
    if (hasPriority)
        return cluster.fault(key, u"cannot be combined with 'priority'"_s, u"remove one"_s);

    const QStringList names
        = readNameList(cluster, key, u"the id or address of a machine"_s, reading);
    const std::optional<NodeId> self = c.id.value().empty() ? std::nullopt : std::optional(c.id);
    // Reject an unknown name in `cluster.prefer` only if the file gives the id of every machine.
    // A cluster of fewer than three machines is exempt, because the named machine may be about to
    // join. (`c.machines` excludes this machine.)
    const bool areAllNamed = c.election != ElectionMode::Etcd && c.machines.size() >= 2
        && reading.findings.faults.isEmpty()
        && std::all_of(c.machines.begin(), c.machines.end(),
            [](const Machine &machine) { return machine.id.has_value(); });
    for (const QString &name : names) {
        const bool isKnown = matchesIdOrHost(name, self, config.server.remoteAddress)
            || std::any_of(c.machines.begin(), c.machines.end(), [&name](const Machine &machine) {
                   return matchesIdOrHost(name, machine.id, machine.uri);
               });
        if (isKnown || !self)
            continue;
        if (areAllNamed)
            cluster.fault(key, quoted(name) + u" is not a machine of this cluster"_s,
                u"use an id or address as in cluster.machines"_s);
        else
            c.preferredUnseen += name;
    }
    c.priority = priorityFromPreferList(names, self, config.server.remoteAddress);
    for (Machine &machine : c.machines) {
        const std::int64_t priority = priorityFromPreferList(names, machine.id, machine.uri);
        if (machine.id || priority != kDefaultMachinePriority)
            machine.priority = priority;
    }
}

} // namespace

void readPreference(const Section &cluster, Config &config, Reading &reading)
{
    if (cluster.has(u"prefer"_s))
        readPreferredMachines(cluster, config, reading);
    for (const QString &name :
        readNameList(cluster, u"avoid"_s, u"the name of an instance, such as db"_s, reading)) {
        if (isName(name))
            config.cluster.avoid += name;
        else
            cluster.fault(u"avoid"_s, quoted(name) + u" is not the name of an instance"_s,
                u"write db for the instance configured in db.yml"_s);
    }
}

} // namespace clustd::config
