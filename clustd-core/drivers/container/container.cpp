#include "drivers/container/container.h"

#include <algorithm>

namespace clustd::drivers {

Containers containersWhere(
    const Containers &containers, const std::function<bool(const Container &)> &isWanted)
{
    Containers wanted;
    std::copy_if(containers.begin(), containers.end(), std::back_inserter(wanted), isWanted);
    return wanted;
}

Containers containersOf(const Containers &containers, const QString &service)
{
    return containersWhere(containers,
        [&](const Container &one) { return !one.isOneOff && one.composeService == service; });
}

Container containerWithId(const Containers &containers, const QString &id)
{
    return containersWhere(containers, [&](const Container &one) { return one.id == id; }).value(0);
}

QSet<QString> idSet(const QStringList &ids)
{
    return {ids.begin(), ids.end()};
}

QStringList idsOf(const Containers &containers)
{
    QStringList ids;
    for (const Container &one : containers)
        ids += one.id;
    return ids;
}

QString joinContainerNames(const Containers &containers)
{
    QStringList names;
    for (const Container &one : containers)
        names += one.name;
    return names.join(QStringLiteral(", "));
}

Containers runningContainersOf(Containers containers)
{
    containers.removeIf([](const Container &one) { return !one.isRunning(); });
    return containers;
}

Containers withoutOneOffContainers(Containers containers)
{
    containers.removeIf([](const Container &one) { return one.isOneOff; });
    return containers;
}

Containers containersWithStaleNamespaces(const Containers &containers)
{
    Containers stranded = runningContainersOf(withoutOneOffContainers(containers));
    stranded.removeIf([&containers](const Container &one) {
        return std::none_of(containers.begin(), containers.end(), [&one](const Container &host) {
            return host.isRunning() && one.namespaceOwnerContainerIds.contains(host.id)
                && host.startedAt > one.startedAt;
        });
    });
    return stranded;
}

} // namespace clustd::drivers
