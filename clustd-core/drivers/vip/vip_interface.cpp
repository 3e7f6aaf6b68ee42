#include "drivers/vip/vip_interface.h"

#include <QHostAddress>
#include <QtEndian>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>

#include <linux/if.h>
#include <linux/ip.h>
#include <sys/socket.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr std::uint32_t kForEver = 0xffffffff;
constexpr std::uint32_t kFirstOfAll = 1; ///< Metric of IPv6 routes; 1024 is usual
constexpr int kListingsMax = 16;
constexpr std::uint8_t kWholeV4 = 32; ///< Prefix length of one address

IpPrefix prefixOf(const QString &text)
{
    return parseIpPrefix(text.toStdString()).value_or(IpPrefix());
}

std::span<const std::byte> bytesOf(const IpPrefix &prefix)
{
    return std::as_bytes(std::span(prefix.bytes)).first(prefix.isV6 ? 16 : 4);
}

IpPrefix gatewayOf(const VipRoute &route)
{
    return prefixOf(route.via + (route.via.contains(u':') ? u"/128"_s : u"/32"_s));
}

/// Whether @p entry, a route, has the address @p wanted as its attribute @p type; nothing: none.
bool hasAddress(const RouteReply &entry, std::uint16_t type, const std::optional<IpPrefix> &wanted)
{
    const std::span<const std::byte> there = entry.attribute<rtmsg>(type);
    const std::span<const std::byte> other
        = wanted ? bytesOf(*wanted) : std::span<const std::byte>();
    return std::equal(there.begin(), there.end(), other.begin(), other.end());
}

/// Whether @p entry is a route to @p network, of whoever and over whatever.
bool isRouteTo(const RouteReply &entry, const IpPrefix &network)
{
    const auto body = entry.body<rtmsg>();
    return (entry.type() == RTM_NEWROUTE || entry.type() == RTM_DELROUTE)
        && body.rtm_family == (network.isV6 ? AF_INET6 : AF_INET)
        && body.rtm_dst_len == network.length
        && hasAddress(entry, RTA_DST, network.length > 0 ? std::optional(network) : std::nullopt);
}

/// Whether Linux counts @p one to the same IPv4 subnet as @p other, of which only the first address
/// is a source.
bool isOfSubnet(const IpPrefix &one, const IpPrefix &other)
{
    std::uint32_t difference = 0;
    for (std::size_t i = 0; i < sizeof difference; ++i)
        difference = difference << 8U | std::uint32_t(one.bytes[i] ^ other.bytes[i]);
    return one.length == other.length
        && (one.length == 0 || difference >> (kWholeV4 - one.length) == 0);
}

QHostAddress hostOf(const IpPrefix &prefix)
{
    return prefix.isV6 ? QHostAddress(prefix.bytes.data())
                       : QHostAddress(qFromBigEndian<quint32>(prefix.bytes.data()));
}

} // namespace

VipInterface::VipInterface(const VipSettings &own)
{
    setSettings(own);
}

void VipInterface::setSettings(const VipSettings &own)
{
    m_own = own;
    m_hosts.clear();
    for (const InterfaceAddress &one : own.addresses) {
        const IpPrefix prefix = prefixOf(one.address);
        m_hosts.emplace(prefix.isV6, prefix.bytes);
    }
}

std::vector<InterfaceAddress> VipInterface::addressesNotIn(const VipInterface &other) const
{
    std::vector<InterfaceAddress> result = m_own.addresses;
    std::erase_if(result, [&other](const InterfaceAddress &one) {
        const IpPrefix prefix = prefixOf(one.address);
        return other.m_hosts.contains({prefix.isV6, prefix.bytes});
    });
    return result;
}

QString VipInterface::trouble()
{
    return troubleOf(m_own.interface, m_found);
}

QString VipInterface::trackedTrouble()
{
    for (const QString &name : std::as_const(m_own.trackedInterfaces)) {
        NetworkInterface tracked;
        if (const QString fault = troubleOf(name, tracked); !fault.isEmpty())
            return u"track_interface: "_s + fault;
    }
    return {};
}

QString VipInterface::troubleOf(const QString &name, NetworkInterface &found)
{
    found = {};
    const int error = findInterface(m_routes, name.toLocal8Bit().toStdString(), found);
    if (error == ENODEV) {
        QStringList others;
        eachInterface(m_routes, [&others](const NetworkInterface &one) {
            others += QString::fromLocal8Bit(one.name.data());
        });
        return u"there is no interface %1: it was removed or renamed, or the name is wrong; "
               u"existing interfaces: %2"_s.arg(name, others.join(u", "_s));
    }
    if (error != 0)
        return u"interface %1: %2"_s.arg(name, why(error));
    if ((found.flags & IFF_UP) == 0)
        return u"interface %1 is down: bring it up ('ip link set %1 up'), or find out what took it "
               u"down"_s.arg(name);
    if ((found.flags & IFF_LOWER_UP) == 0)
        return u"interface %1 has no carrier: check its cable, switch or bond"_s.arg(name);
    return {};
}

std::vector<AddressEntry> VipInterface::entries()
{
    std::vector<AddressEntry> result;
    for (int i = 0; i < kListingsMax; ++i) {
        result.clear();
        const auto collect = [&](const AddressEntry &one) {
            if (one.interface == m_found.index)
                result.push_back(one);
        };
        if (eachAddress(m_routes, collect, m_found.index) != EINTR)
            break;
    }
    return result;
}

bool VipInterface::isMeant(const AddressEntry &entry) const
{
    return m_hosts.contains({entry.prefix.isV6, entry.prefix.bytes});
}

/// The scope 'host' keeps an address of the loopback from becoming the source of other interfaces.
/// Elsewhere it would make the address the first one of its interface.
std::uint8_t VipInterface::scopeOfV4() const
{
    return !m_own.isSource && (m_found.flags & IFF_LOOPBACK) != 0 ? RT_SCOPE_HOST
                                                                  : RT_SCOPE_UNIVERSE;
}

/// An IPv4 address without a subnet is not chosen as a source while another precedes it, which
/// giveWay() ensures.
bool VipInterface::isAsMeant(const AddressEntry &entry, const IpPrefix &address) const
{
    if (!entry.isSameHost(address))
        return false;
    if (address.isV6)
        return entry.prefix.length == address.length
            && ((entry.flags & IFA_F_DEPRECATED) == 0) == m_own.isSource;
    return entry.prefix.length == (m_own.isSource ? address.length : kWholeV4)
        && entry.scope == scopeOfV4()
        && (m_own.label.isEmpty() || m_own.label == QString::fromLocal8Bit(entry.label.data()));
}

std::vector<InterfaceAddress> VipInterface::missingAddresses()
{
    std::multimap<Host, AddressEntry> there;
    for (const AddressEntry &entry : entries()) {
        if (isMeant(entry))
            there.emplace(Host{entry.prefix.isV6, entry.prefix.bytes}, entry);
    }
    std::vector<InterfaceAddress> result;
    std::copy_if(m_own.addresses.begin(), m_own.addresses.end(), std::back_inserter(result),
        [&](const InterfaceAddress &one) {
            const IpPrefix address = prefixOf(one.address);
            const auto same = there.equal_range({address.isV6, address.bytes});
            return std::none_of(same.first, same.second,
                [&](const auto &entry) { return isAsMeant(entry.second, address); });
        });
    return result;
}

bool VipInterface::isThere(const RouteReply &entry, const VipRoute &route) const
{
    const IpPrefix network = prefixOf(route.to);
    const int interface = m_found.index;
    const auto over = entry.attribute<rtmsg>(RTA_OIF);
    const auto isOverIt = [&] {
        return over.size()
            == sizeof interface && std::memcmp(over.data(), &interface, sizeof interface) == 0;
    };
    // Linux makes one route of two IPv6 routes to the same network.
    const bool isShared = !entry.attribute<rtmsg>(RTA_MULTIPATH).empty();
    const auto gateway = route.via.isEmpty() ? std::nullopt : std::optional(gatewayOf(route));
    return isRouteTo(entry, network) && entry.body<rtmsg>().rtm_protocol == kOrigin
        && entry.body<rtmsg>().rtm_table == RT_TABLE_MAIN
        && hasAddress(entry, RTA_PREFSRC, sourceOf(network))
        && (isShared || (isOverIt() && hasAddress(entry, RTA_GATEWAY, gateway)));
}

/// Where the kernel does not tell, nothing is missing.
std::vector<VipRoute> VipInterface::missingRoutes()
{
    std::vector<VipRoute> result;
    for (const bool isV6 : {false, true}) {
        std::vector<VipRoute> wanted;
        std::copy_if(m_own.routes.begin(), m_own.routes.end(), std::back_inserter(wanted),
            [isV6](const VipRoute &route) { return prefixOf(route.to).isV6 == isV6; });
        rtmsg body{};
        body.rtm_family = isV6 ? AF_INET6 : AF_INET;
        body.rtm_table = RT_TABLE_MAIN;
        body.rtm_protocol = kOrigin;
        const RouteRequest request(RTM_GETROUTE, NLM_F_DUMP, body);
        int error = EINTR;
        for (int i = 0; i < kListingsMax && error == EINTR && !wanted.empty(); ++i) {
            error = m_routes.ask(request, [&](const RouteReply &entry) {
                const auto isFound = [&](const VipRoute &route) { return isThere(entry, route); };
                wanted.erase(std::remove_if(wanted.begin(), wanted.end(), isFound), wanted.end());
            });
        }
        if (error == 0)
            result.insert(result.end(), wanted.begin(), wanted.end());
    }
    return result;
}

QStringList VipInterface::missing()
{
    QStringList result;
    const std::vector<InterfaceAddress> absent = missingAddresses();
    const std::vector<AddressEntry> there
        = absent.empty() ? std::vector<AddressEntry>() : entries();
    for (const InterfaceAddress &one : absent) {
        const IpPrefix address = prefixOf(one.address);
        const bool isChanged = std::any_of(there.begin(), there.end(),
            [&](const AddressEntry &entry) { return entry.isSameHost(address); });
        result += isChanged ? one.address + u" as configured"_s : one.address;
    }
    // An IPv4 route goes with its source.
    if (!result.isEmpty() || m_own.routes.empty())
        return result;
    for (const VipRoute &one : missingRoutes())
        result += u"the route to "_s + one.to;
    return result;
}

bool VipInterface::isAffectedBy(const AddressEntry &entry) const
{
    return (m_isAnyFirst && entry.origin != kOrigin) || isMeant(entry);
}

bool VipInterface::isOfRoutes(const RouteReply &news) const
{
    return std::any_of(m_own.routes.begin(), m_own.routes.end(),
        [&news](const VipRoute &route) { return isRouteTo(news, prefixOf(route.to)); });
}

QString VipInterface::machinesOwn(const std::vector<InterfaceAddress> &among)
{
    if (!trouble().isEmpty() && m_found.index == 0)
        return {};
    const std::vector<AddressEntry> there = entries();
    for (const AddressEntry &entry : there) {
        if (!isMeant(entry) || entry.origin == kOrigin)
            continue;
        const bool isLeased = (entry.flags & IFA_F_PERMANENT) == 0;
        const bool isOnlyOne = !m_own.mayBeOnlyAddress
            && std::none_of(there.begin(), there.end(), [&](const AddressEntry &other) {
                   return other.prefix.isV6 == entry.prefix.isV6 && other.scope != RT_SCOPE_LINK
                       && !isMeant(other);
               });
        if (!isLeased && !isOnlyOne)
            continue;
        const auto named = std::find_if(among.begin(), among.end(),
            [&entry](const auto &one) { return entry.isSameHost(prefixOf(one.address)); });
        if (named == among.end())
            continue;
        const QString text
            = u"%1 is this machine's own, fixed address on %2: use another address, or remove it "
              u"from the machine's network configuration and from the interface"_s.arg(
                  named->address.section(u'/', 0, 0), m_own.interface);
        return isLeased ? text
                        : text
                + u"; if it is a virtual IP that carries no cluster traffic, set `only_address: "
                  u"true`"_s;
    }
    return {};
}

QString VipInterface::outOfReach()
{
    // Whoever names routes, or an address without a network, has thought of the way there.
    if (!trouble().isEmpty() || (m_found.flags & IFF_LOOPBACK) != 0 || !m_own.routes.empty())
        return {};
    std::vector<AddressEntry> there = entries();
    std::erase_if(there, [this](const AddressEntry &entry) { return isMeant(entry); });
    for (const InterfaceAddress &one : m_own.addresses) {
        const IpPrefix address = prefixOf(one.address);
        QString other;
        bool isNear = address.length == (address.isV6 ? 128 : 32);
        for (const AddressEntry &entry : there) {
            if (entry.prefix.isV6 != address.isV6 || entry.scope == RT_SCOPE_LINK)
                continue;
            const QHostAddress own = hostOf(entry.prefix);
            isNear = isNear
                || hostOf(address).isInSubnet(own, std::min(entry.prefix.length, address.length));
            other = u"%1/%2"_s.arg(own.toString()).arg(entry.prefix.length);
        }
        if (!isNear && !other.isEmpty())
            return u"%1 is not in the network of %2, which has %3"_s.arg(
                one.address, m_own.interface, other);
    }
    return {};
}

bool VipInterface::hasAnyOf(const QStringList &hosts)
{
    const std::vector<AddressEntry> there
        = trouble().isEmpty() ? entries() : std::vector<AddressEntry>();
    return std::any_of(there.begin(), there.end(), [&hosts](const AddressEntry &entry) {
        return hosts.contains(hostOf(entry.prefix).toString());
    });
}

QString VipInterface::add()
{
    const QString stuck = add(missingAddresses());
    return stuck.isEmpty() ? setRoutes(m_own.routes) : stuck;
}

QString VipInterface::addMissing()
{
    const QString stuck = add(missingAddresses());
    return stuck.isEmpty() ? setRoutes(missingRoutes()) : stuck;
}

QString VipInterface::giveWay()
{
    std::vector<InterfaceAddress> early;
    m_isAnyFirst = false;
    const std::vector<AddressEntry> there = entries(); // In the order that counts
    for (auto ours = there.begin(); ours != there.end(); ++ours) {
        // Without its mark nobody could tell another driver's from the machine's own.
        const bool isFirst = !ours->prefix.isV6 && isMeant(*ours) && ours->origin == kOrigin
            && (ours->flags & IFA_F_SECONDARY) == 0;
        m_isAnyFirst = m_isAnyFirst || isFirst;
        if (isFirst && std::any_of(ours, there.end(), [&](const AddressEntry &other) {
                return !other.prefix.isV6 && other.origin != kOrigin && !isMeant(other)
                    && other.scope == ours->scope
                    && ((other.flags & IFA_F_SECONDARY) == 0
                        || isOfSubnet(other.prefix, ours->prefix));
            }))
            std::copy_if(m_own.addresses.begin(), m_own.addresses.end(), std::back_inserter(early),
                [&ours](const auto &one) { return ours->isSameHost(prefixOf(one.address)); });
    }
    if (early.empty())
        return {};
    const QString stuck = add(early);
    return stuck.isEmpty() ? setRoutes(m_own.routes) : stuck;
}

/// In the place of what is there of them.
QString VipInterface::add(const std::vector<InterfaceAddress> &addresses)
{
    // One that is there all the same has another form.
    if (QString stuck = joinFirstFew(removeAddresses(addresses), u"; "_s); !stuck.isEmpty())
        return stuck;
    for (const InterfaceAddress &one : addresses) {
        const IpPrefix prefix = prefixOf(one.address);
        ifaddrmsg body{};
        body.ifa_family = prefix.isV6 ? AF_INET6 : AF_INET;
        body.ifa_index = static_cast<unsigned>(m_found.index);
        body.ifa_prefixlen = m_own.isSource || prefix.isV6 ? prefix.length : kWholeV4;
        body.ifa_scope = prefix.isV6 ? std::uint8_t{RT_SCOPE_UNIVERSE} : scopeOfV4();
        RouteRequest request(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, body);
        request.add(IFA_LOCAL, bytesOf(prefix));
        request.add(IFA_ADDRESS, bytesOf(prefix));
        request.add(kAddressOriginAttribute, kOrigin);
        if (prefix.isV6) {
            // Nobody else may have it, and the service cannot wait a second to find out (RFC 4862).
            request.add(IFA_FLAGS, std::uint32_t{IFA_F_NODAD});
            ifa_cacheinfo lifetimes{};
            lifetimes.ifa_valid = kForEver;
            lifetimes.ifa_prefered = m_own.isSource ? kForEver : 0; // Deprecated: RFC 6724, rule 3
            request.add(IFA_CACHEINFO, lifetimes);
        } else if (!m_own.label.isEmpty()) {
            const std::string label = m_own.label.toStdString();
            request.add(IFA_LABEL, std::as_bytes(std::span(label.c_str(), label.size() + 1)));
        }
        if (const int error = m_routes.ask(request); error != 0)
            return u"%1 cannot be added to %2: %3"_s.arg(one.address, m_own.interface, why(error));
    }
    return {};
}

QString VipInterface::setRoutes(const std::vector<VipRoute> &routes)
{
    for (const VipRoute &route : routes) {
        changeRoute(route, false);
        if (const int error = changeRoute(route, true); error != 0)
            return u"the route to %1 over %2 cannot be set: %3"_s.arg(
                route.to, m_own.interface, why(error));
    }
    return {};
}

QString VipInterface::remove()
{
    // Without the interface there are no routes over it either.
    if (trouble().isEmpty() || m_found.index != 0) {
        for (const VipRoute &route : m_own.routes)
            changeRoute(route, false);
    }
    return joinFirstFew(removeAddresses(m_own.addresses), u"; "_s);
}

QString VipInterface::removeExcept(const VipInterface &next)
{
    const auto isKept = [&](const VipRoute &route) {
        const std::vector<VipRoute> &kept = next.m_own.routes;
        const IpPrefix network = prefixOf(route.to);
        return std::find(kept.begin(), kept.end(), route) != kept.end()
            && sourceOf(network) == next.sourceOf(network);
    };
    if (trouble().isEmpty() || m_found.index != 0) {
        for (const VipRoute &route : m_own.routes) {
            if (!isKept(route))
                changeRoute(route, false);
        }
    }
    return joinFirstFew(removeAddresses(addressesNotIn(next)), u"; "_s);
}

/// The first address of the same family.
std::optional<IpPrefix> VipInterface::sourceOf(const IpPrefix &network) const
{
    const auto source = std::find_if(m_own.addresses.begin(), m_own.addresses.end(),
        [&network](const auto &one) { return prefixOf(one.address).isV6 == network.isV6; });
    return source != m_own.addresses.end() ? std::optional(prefixOf(source->address))
                                           : std::nullopt;
}

int VipInterface::changeRoute(const VipRoute &route, bool isAdded)
{
    const IpPrefix to = prefixOf(route.to);
    const std::optional<IpPrefix> source = sourceOf(to);
    rtmsg body{};
    body.rtm_family = to.isV6 ? AF_INET6 : AF_INET;
    body.rtm_dst_len = to.length;
    body.rtm_table = RT_TABLE_MAIN;
    body.rtm_protocol = kOrigin;
    body.rtm_scope = route.via.isEmpty() && !to.isV6 ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
    body.rtm_type = RTN_UNICAST;
    // Without NLM_F_EXCL and NLM_F_APPEND an IPv4 route comes before those that are there.
    RouteRequest request(isAdded ? RTM_NEWROUTE : RTM_DELROUTE, isAdded ? NLM_F_CREATE : 0, body);
    request.add(RTA_DST, bytesOf(to));
    request.add(RTA_OIF, m_found.index);
    if (to.isV6)
        request.add(RTA_PRIORITY, kFirstOfAll);
    if (!route.via.isEmpty())
        request.add(RTA_GATEWAY, bytesOf(gatewayOf(route)));
    // Linux takes an IPv4 route away with its source, also when the guard does it. An IPv6 route
    // only loses its source then, and is to be found without.
    if (source && (isAdded || !to.isV6))
        request.add(RTA_PREFSRC, bytesOf(*source));
    return m_routes.ask(request);
}

QString VipInterface::why(int error) const
{
    const std::string_view remark = m_routes.remark();
    QString text = remark.empty()
        ? QString::fromLocal8Bit(std::strerror(error))
        : QString::fromUtf8(remark.data(), static_cast<qsizetype>(remark.size()));
    if (error == EPERM)
        return text + u"; clustd needs CAP_NET_ADMIN (in its unit: CapabilityBoundingSet)"_s;
    return text;
}

} // namespace clustd::drivers
