#include "provisioning/service_ports.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <tuple>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using drivers::VirtualIp;

namespace {

/// bindresvport(3) assigns random ports from here upwards.
constexpr int kRandomReservedPortMin = 600;
constexpr int kDnsPort = 53;

using Sockets = QList<ListeningSocket>;

QString portText(const ListeningSocket &socket)
{
    return QString::number(socket.port) + (socket.isUdp ? u"/udp"_s : u"/tcp"_s);
}

bool isBoundTo(const ListeningSocket &socket, const VirtualIp &vip)
{
    return socket.address.isEqual(vip.host(), QHostAddress::ConvertV4MappedToIPv4);
}

bool listensAt(const ListeningSocket &socket, const VirtualIp &vip)
{
    const bool isIpv4 = vip.host().protocol() == QAbstractSocket::IPv4Protocol;
    return isBoundTo(socket, vip) || (socket.address == QHostAddress::AnyIPv4 && isIpv4)
        || (socket.address == QHostAddress::AnyIPv6 && !(isIpv4 && socket.isIpv6Only));
}

/// Returns the stable ports of the sockets that satisfy @p isWanted, such as "53/udp".
template <typename Predicate> QStringList stablePorts(const Sockets &sockets, Predicate isWanted)
{
    QStringList ports;
    for (const ListeningSocket &socket : sockets) {
        if (!socket.isTemporary && isWanted(socket))
            ports += portText(socket);
    }
    ports.removeDuplicates();
    return ports;
}

void reviewUdpReplies(
    const QString &unit, const Sockets &sockets, const VirtualIp &vip, PortReview &review)
{
    const QStringList bound
        = stablePorts(sockets, [&](const auto &one) { return isBoundTo(one, vip); });
    const QStringList ports = stablePorts(sockets, [&](const ListeningSocket &one) {
        return one.isUdp && listensAt(one, vip) && !one.learnsDestination
            && !bound.contains(portText(one));
    });
    if (!ports.isEmpty() && !vip.isOnlyAddress)
        review.warnings
            += u"%1 listens on %2 at all addresses, so its UDP replies may come from the "
               u"machine's own address, and clients of %3 discard them. Enable the service's "
               u"option for "
               u"hosts with several addresses, or bind it to %3"_s.arg(
                   unit, ports.join(u", "_s), vip.host().toString());
}

/// With `run_on: all`, a unit starts while its machine does not have the virtual IP.
void reviewStartWithoutAddress(
    const QString &unit, const Sockets &sockets, const VirtualIp &vip, PortReview &review)
{
    const QStringList wildcards = stablePorts(
        sockets, [&](const auto &one) { return listensAt(one, vip) && !isBoundTo(one, vip); });
    const auto bound = std::ranges::find_if(sockets, [&](const ListeningSocket &one) {
        return !one.isTemporary && isBoundTo(one, vip) && !one.isFreelyBound
            && !wildcards.contains(portText(one));
    });
    if (bound == sockets.end())
        return;
    const QString what = u"%1 is bound to %2 (%3), which only the master has"_s.arg(
        unit, vip.host().toString(), portText(*bound));
    const QString sysctl
        = u"net.ipv%1.ip_nonlocal_bind=1"_s.arg(vip.address.contains(u':') ? 6 : 4);
    if (bound->isNonlocalBindAllowed)
        review.warnings
            += u"%1. Every machine needs the sysctl %2, also after a reboot, and the service's "
               u"configuration must name that address"_s.arg(what, sysctl);
    else
        review.obstacles += Error{ErrorCode::Refused, u"--everywhere"_s, what,
            u"omit --everywhere, or let the service listen on all addresses. If its configuration "
            u"names the "
            u"virtual IP, you can instead set the sysctl %1 on every machine"_s.arg(sysctl)};
}

void reviewReachability(
    const NewCluster &cluster, const ServiceSockets &sockets, PortReview &review)
{
    const auto isReachable = [&cluster](const ListeningSocket &socket) {
        return std::ranges::any_of(
            cluster.vips, [&](const VirtualIp &vip) { return listensAt(socket, vip); });
    };
    // A database, a container, a unit without sockets or a doubtful port may be what clients use.
    bool mayServeClients = !cluster.optionValues.isEmpty();
    QStringList addresses;
    QStringList unreachable;
    for (const auto &[unit, own] : sockets.asKeyValueRange()) {
        mayServeClients = mayServeClients || (own.isEmpty() && isServiceUnit(unit))
            || std::ranges::any_of(own, isReachable);
        const QStringList reachable = stablePorts(own, isReachable);
        const QStringList missed = stablePorts(own, [&](const ListeningSocket &one) {
            return !one.address.isLoopback() && !reachable.contains(portText(one));
        });
        if (!missed.isEmpty())
            unreachable += u"%1 listens on %2, but not at a virtual IP. If clients need that, let "
                           u"it listen on "
                           u"all addresses"_s.arg(unit, missed.join(u", "_s));
        for (const ListeningSocket &socket : own) {
            if (!socket.isTemporary)
                addresses += socket.address.toString();
        }
    }
    addresses.removeDuplicates();
    if (std::ranges::any_of(cluster.vips, [](const VirtualIp &vip) { return !vip.ports.isEmpty(); })
        || !cluster.optionValues.isEmpty())
        review.warnings += unreachable;
    for (const VirtualIp &vip : cluster.vips) {
        if (!vip.ports.isEmpty() || addresses.isEmpty() || !cluster.optionValues.isEmpty())
            continue;
        const Error error{ErrorCode::Refused, cluster.services.join(u", "_s),
            u"the service listens at %1, but not at the virtual IP %2"_s.arg(
                drivers::joinFirstFew(addresses, u", "_s), vip.host().toString()),
            u"configure it to listen on all addresses, and restart it. If it binds to each address "
            u"separately, or should bind to the virtual IP only, add that address before the "
            u"restart ('ip address add %1 dev %2')"_s.arg(vip.address, vip.interface)};
        if (mayServeClients)
            review.warnings += error.text();
        else
            review.obstacles += error;
    }
}

} // namespace

void markTemporarySockets(Sockets &sockets, const EphemeralPorts &ephemeral)
{
    std::set<int> tcpPorts;
    for (const ListeningSocket &socket : std::as_const(sockets)) {
        if (!socket.isUdp)
            tcpPorts.insert(socket.port);
    }
    const auto hasTcpToo = [&](const ListeningSocket &udp) { return tcpPorts.contains(udp.port); };
    // Resolvers send queries from random ports of the whole range (RFC 5452, 9.2). One that does
    // not use the DNS port still serves both protocols on one port.
    const bool mayBeResolver = std::ranges::any_of(sockets,
        [&](const auto &one) { return one.isUdp && (one.port == kDnsPort || hasTcpToo(one)); });
    for (ListeningSocket &socket : sockets) {
        const bool mayBeClient
            = socket.isUdp && socket.port >= kRandomReservedPortMin && !hasTcpToo(socket);
        socket.isTemporary = !socket.isOfSocketUnit
            && (ephemeral.mayInclude(socket.port, tcpPorts) || (mayBeClient && mayBeResolver));
    }
}

ServiceSockets readServiceSockets(const QStringList &units)
{
    ServiceSockets all;
    for (const QString &unit : units) {
        Sockets sockets = listeningSocketsOfUnit(unit) + activatingSocketsOfUnit(unit);
        markTemporarySockets(sockets, EphemeralPorts::read());
        const auto isDoubtful = [](const ListeningSocket &one) {
            return one.isUdp && !one.isOfSocketUnit && one.port >= kRandomReservedPortMin;
        };
        if (std::ranges::any_of(sockets, isDoubtful)) {
            std::this_thread::sleep_for(std::chrono::seconds(1));
            const QStringList lasting = stablePorts(listeningSocketsOfUnit(unit), isDoubtful);
            sockets.removeIf([&](const auto &one) {
                return isDoubtful(one) && !lasting.contains(portText(one));
            });
        }
        std::stable_sort(sockets.begin(), sockets.end(), [](const auto &a, const auto &b) {
            return std::tie(a.port, a.isUdp) < std::tie(b.port, b.isUdp);
        });
        all.insert(unit, sockets);
    }
    return all;
}

PortReview addServicePorts(NewCluster &cluster, const ServiceSockets &sockets)
{
    PortReview review;
    for (VirtualIp &vip : cluster.vips) {
        for (const auto &[unit, own] : sockets.asKeyValueRange()) {
            vip.ports += stablePorts(own, [&vip](const auto &one) { return listensAt(one, vip); });
            reviewUdpReplies(unit, own, vip, review);
            if (cluster.areServicesEverywhere)
                reviewStartWithoutAddress(unit, own, vip, review);
        }
    }
    if (!cluster.vips.isEmpty())
        reviewReachability(cluster, sockets, review);
    return review;
}

} // namespace clustd::provisioning
