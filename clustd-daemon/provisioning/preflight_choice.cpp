#include "provisioning/preflight_choice.h"

#include "drivers/systemd/unit_names.h"
#include "provisioning/listening_ports.h"
#include "util/run_to_end.h"

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the configuration test of @p unit, if one is known that is harmless and can pass on a
/// follower. Otherwise it returns an empty string.
QString knownPreflightCommand(
    const QString &unit, const QList<ListeningSocket> &sockets, const NewCluster &cluster)
{
    const QString name = drivers::fullUnitName(unit);
    const auto needsVirtualIp = [&cluster](const ListeningSocket &socket) {
        return std::ranges::count(cluster.vips, socket.address, &drivers::VirtualIp::host) > 0;
    };
    // nginx binds its sockets even in a test.
    if (name == u"nginx.service" && !sockets.isEmpty()
        && std::ranges::none_of(sockets, needsVirtualIp))
        return u"nginx -t -q"_s;
    if (name == u"haproxy.service")
        return u"haproxy -c -q -f /etc/haproxy/haproxy.cfg"_s;
    if (name == u"dnsmasq.service")
        return u"dnsmasq --test --conf-dir=/etc/dnsmasq.d,.dpkg-dist,.dpkg-old,.dpkg-new 2>&1"_s;
    // The test needs the trust anchor, which only the unit's first start creates.
    if (name == u"unbound.service" && cluster.areServicesEverywhere)
        return u"unbound-checkconf"_s;
    return {};
}

} // namespace

QStringList addPreflightCommands(NewCluster &cluster)
{
    constexpr std::chrono::seconds kTimeout{10};
    QStringList notes;
    for (const QString &unit : std::as_const(cluster.services)) {
        const QString command = knownPreflightCommand(unit, listeningSocketsOfUnit(unit), cluster);
        if (command.isEmpty()
            || !runToEnd({u"/bin/sh"_s, u"-c"_s, command}, {.timeout = kTimeout}).hasSucceeded())
            continue;
        cluster.preflightCommands.insert(unit, command);
        notes += u"%1: every machine tests its configuration with '%2'"_s.arg(unit, command);
    }
    return notes;
}

} // namespace clustd::provisioning
