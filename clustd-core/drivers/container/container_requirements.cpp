#include "drivers/container/container_requirements.h"

#include "util/socket_table.h"

#include <QHash>
#include <QHostAddress>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

bool isWildcardAddress(const QHostAddress &address)
{
    return address.isNull() || address == QHostAddress::AnyIPv4 || address == QHostAddress::AnyIPv6;
}

QStringList networkConnectOptions(const QJsonValue &endpoint)
{
    QStringList options;
    const auto addEach = [&options](const QString &option, const QJsonArray &values) {
        for (const auto &value : values) {
            if (!value.toString().isEmpty())
                options += option + value.toString();
        }
    };
    const QJsonValue fixed = endpoint[u"IPAMConfig"];
    addEach(u"--alias="_s, endpoint[u"Aliases"].toArray());
    addEach(u"--link="_s, endpoint[u"Links"].toArray());
    addEach(u"--ip="_s, {fixed[u"IPv4Address"]});
    addEach(u"--ip6="_s, {fixed[u"IPv6Address"]});
    addEach(u"--link-local-ip="_s, fixed[u"LinkLocalIPs"].toArray());
    return options;
}

/// Returns the networks of a container that have been removed or recreated.
/// @param existing the IDs of the existing networks, by name
QList<ContainerRequirements::MissingNetwork> findMissingNetworks(
    const QJsonObject &networks, const QHash<QString, QString> &existing)
{
    QList<ContainerRequirements::MissingNetwork> lost;
    for (auto one = networks.begin(); one != networks.end(); ++one) {
        const QString name = one.key();
        const QJsonValue endpoint = one.value();
        // Docker records the network's ID only when the container first starts. Until then, the
        // network can be matched only by its name.
        const QString id = endpoint[u"NetworkID"].toString();
        const bool isBuiltIn = name == u"bridge" || name == u"host" || name == u"none";
        const bool exists
            = std::any_of(existing.begin(), existing.end(),
                  [&](const QString &other) {
                      return other == id || (name.size() >= 12 && other.startsWith(name));
                  })
            || (existing.contains(name) && (id.isEmpty() || id == name));
        if (!isBuiltIn && !exists)
            lost += ContainerRequirements::MissingNetwork{
                name, existing.contains(name), networkConnectOptions(endpoint)};
    }
    return lost;
}

QList<ContainerRequirements::PublishedPort> parsePortBindings(const QJsonObject &bindings)
{
    QList<ContainerRequirements::PublishedPort> ports;
    for (auto inner = bindings.begin(); inner != bindings.end(); ++inner) {
        const QJsonArray outer = inner.value().toArray();
        for (const QJsonValue one : outer) {
            // For a port range or no port, Docker picks a free port, so there is nothing to check.
            if (const quint16 number = one[u"HostPort"].toString().toUShort(); number > 0)
                ports += ContainerRequirements::PublishedPort{
                    inner.key().section(u'/', 1), one[u"HostIp"].toString(), number};
        }
    }
    return ports;
}

void addDeviceAndMountRequirements(const QJsonValue &host, ContainerRequirements &requirements)
{
    const QJsonArray devices = host[u"Devices"].toArray();
    for (const QJsonValue one : devices)
        requirements.requiredHostPaths += one[u"PathOnHost"].toString();
    const QJsonArray mounts = host[u"Mounts"].toArray();
    for (const QJsonValue one : mounts) {
        const bool isAutoCreated = one[u"BindOptions"][u"CreateMountpoint"].toBool();
        if (one[u"Type"].toString() == u"bind")
            (isAutoCreated ? requirements.autoCreatedMountSources : requirements.requiredHostPaths)
                += one[u"Source"].toString();
    }
    const QJsonArray binds = host[u"Binds"].toArray();
    for (const QJsonValue one : binds) {
        if (one.toString().startsWith(u'/'))
            requirements.autoCreatedMountSources += one.toString().section(u':', 0, 0);
    }
    const QJsonArray requests = host[u"DeviceRequests"].toArray();
    for (const QJsonValue one : requests)
        requirements.needsNvidia |= one[u"Driver"].toString() == u"nvidia";
}

} // namespace

/// Looks for a listener in /proc/net instead of trying to bind the port. Binding may need
/// privileges, and could make a container fail that starts at the same moment.
bool ContainerRequirements::PublishedPort::isInUse() const
{
    const auto listening
        = protocol == u"tcp" ? SocketEntry::State::Listening : SocketEntry::State::Unconnected;
    const QHostAddress wanted(bindAddress);
    return std::ranges::any_of(readSocketTable(protocol), [&](const SocketEntry &socket) {
        const QHostAddress &held = socket.localAddress;
        return socket.state == listening && socket.localPort == number
            && (isWildcardAddress(wanted) || isWildcardAddress(held) || wanted.isEqual(held));
    });
}

QList<ContainerRequirements> ContainerRequirements::parseInspectOutput(const QStringList &lines)
{
    QHash<QString, QString> networks;
    QList<ContainerRequirements> all;
    for (const QString &line : lines) {
        if (line.startsWith("network "_L1))
            networks.insert(line.section(u' ', 1, -2), line.section(u' ', -1));
        const QJsonDocument one = QJsonDocument::fromJson(line.toUtf8());
        if (!one.isObject())
            continue;
        ContainerRequirements requirements;
        requirements.containerId = one[u"Id"].toString();
        requirements.composeService
            = one[u"Config"][u"Labels"][u"com.docker.compose.service"].toString();
        requirements.missingNetworks
            = findMissingNetworks(one[u"NetworkSettings"][u"Networks"].toObject(), networks);
        requirements.publishedPorts
            = parsePortBindings(one[u"HostConfig"][u"PortBindings"].toObject());
        addDeviceAndMountRequirements(one[u"HostConfig"], requirements);
        all += requirements;
    }
    return all;
}

} // namespace clustd::drivers
