#include "drivers/vip/interface_choice.h"

#include "drivers/vip/vip_interface.h"

#include <QHostAddress>
#include <QMap>
#include <QtEndian>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <net/if.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

std::vector<IpPrefix> prefixesOf(const VipSettings &own)
{
    std::vector<IpPrefix> prefixes;
    prefixes.reserve(own.addresses.size());
    for (const InterfaceAddress &one : own.addresses)
        prefixes.push_back(parseIpPrefix(one.address.toStdString()).value_or(IpPrefix()));
    return prefixes;
}

bool isInSubnet(const IpPrefix &host, const IpPrefix &subnet)
{
    const auto toAddress = [](const IpPrefix &prefix) {
        return prefix.isV6 ? QHostAddress(prefix.bytes.data())
                           : QHostAddress(qFromBigEndian<quint32>(prefix.bytes.data()));
    };
    return toAddress(host).isInSubnet(toAddress(subnet), subnet.length);
}

std::vector<AddressEntry> listAddresses(RouteSocket &routes)
{
    constexpr int kAttemptsMax = 16;
    std::vector<AddressEntry> entries;
    int error = EINTR;
    for (int i = 0; i < kAttemptsMax && error == EINTR; ++i) {
        entries.clear();
        error = eachAddress(routes, [&](const AddressEntry &one) { entries.push_back(one); });
    }
    return entries;
}

} // namespace

InterfaceChoice chooseInterface(const VipSettings &own)
{
    if (!own.interface.isEmpty())
        return {own.interface};
    RouteSocket routes;
    QMap<int, QString> names;
    QMap<int, unsigned> flags;
    eachInterface(routes, [&](const NetworkInterface &one) {
        if ((one.flags & IFF_LOOPBACK) == 0)
            names[one.index] = QString::fromLocal8Bit(one.name.data());
        flags[one.index] = one.flags;
    });
    const std::vector<IpPrefix> vips = prefixesOf(own);
    QString holder = kUnknownInterface;
    std::vector<AddressEntry> fixed;
    for (const AddressEntry &entry : listAddresses(routes)) {
        if (!names.contains(entry.interface))
            continue;
        if (std::ranges::any_of(vips, [&](const IpPrefix &vip) { return entry.isSameHost(vip); }))
            holder = names[entry.interface];
        else if (entry.origin != VipInterface::kOrigin)
            fixed.push_back(entry);
    }
    // Docker's macvlan and kube-proxy put single addresses of the subnet on other interfaces.
    std::map<std::array<bool, 3>, QStringList> ranked{{{false, false, false}, {}}};
    for (const IpPrefix &vip : vips) {
        for (const AddressEntry &entry : fixed) {
            const bool isAround = isInSubnet(vip, entry.prefix);
            // A virtual IP with /32 has no subnet of its own.
            if (vip.length == (vip.isV6 ? 128 : 32) ? isAround : isInSubnet(entry.prefix, vip))
                ranked[{isAround, (flags[entry.interface] & IFF_NOARP) == 0,
                    (flags[entry.interface] & IFF_UP) != 0}]
                    += names[entry.interface];
        }
    }
    QStringList candidates = ranked.rbegin()->second;
    candidates.removeDuplicates();
    if (candidates.size() == 1)
        return {candidates.first()};
    const QString subnet = own.addresses.size() == 1
        ? u"the subnet of "_s + own.addresses.front().address
        : u"the subnets of the virtual IPs"_s;
    return {holder,
        candidates.isEmpty() ? u"no interface has an address in "_s + subnet
                             : u"several interfaces have an address in %1: %2"_s.arg(
                                 subnet, candidates.join(u", "_s))};
}

VipSettings withInterface(VipSettings own, const QString &name)
{
    own.interface = name;
    for (InterfaceAddress &one : own.addresses)
        one.interface = name;
    return own;
}

bool shareSubnet(const VipSettings &first, const VipSettings &second)
{
    const std::vector<IpPrefix> others = prefixesOf(second);
    return std::ranges::any_of(prefixesOf(first), [&others](const IpPrefix &one) {
        return std::ranges::any_of(others, [&one](const IpPrefix &other) {
            return isInSubnet(one, other) || isInSubnet(other, one);
        });
    });
}

} // namespace clustd::drivers
