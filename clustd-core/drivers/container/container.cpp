#include "drivers/container/container.h"

#include <algorithm>

namespace clustd::drivers {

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
    Containers stranded = runningContainersOf(containers);
    stranded.removeIf([&containers](const Container &one) {
        return std::none_of(containers.begin(), containers.end(), [&one](const Container &host) {
            return host.isRunning() && one.namespaceOwnerContainerIds.contains(host.id)
                && host.startedAt > one.startedAt;
        });
    });
    return stranded;
}

} // namespace clustd::drivers
