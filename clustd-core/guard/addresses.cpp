#include "guard/addresses.h"

#include "util/interfaces.h"

#include <algorithm>
#include <cstring>
#include <net/if.h>

#include <errno.h>
#include <linux/ip.h>
#include <sys/socket.h>

namespace clustd::guard {
namespace {

/// More than any interface has of one address, and than anybody adds meanwhile.
constexpr int kPassesMax = 256;
constexpr std::size_t kRemovalsPerPass = 256;
constexpr int kLoopbackIndex = 1; ///< In every network namespace

/// The sysctl net.ipv4.conf.IF.promote_secondaries, without the file, which a service manager may
/// have made read-only. Where it fails the removal says why.
void keepOthersOfSubnet(RouteSocket &routes, int interface)
{
    ifinfomsg body{};
    body.ifi_index = interface;
    RouteRequest request(RTM_SETLINK, 0, body);
    const std::size_t families = request.begin(IFLA_AF_SPEC);
    const std::size_t v4 = request.begin(AF_INET);
    const std::size_t settings = request.begin(IFLA_INET_CONF);
    request.add(IPV4_DEVCONF_PROMOTE_SECONDARIES, std::uint32_t{1});
    request.end(settings);
    request.end(v4);
    request.end(families);
    routes.ask(request);
}

int removeEntry(RouteSocket &routes, const AddressEntry &entry)
{
    const bool isV6 = entry.prefix.isV6;
    if (!isV6 && (entry.flags & IFA_F_SECONDARY) == 0)
        keepOthersOfSubnet(routes, entry.interface);
    ifaddrmsg body{};
    body.ifa_family = isV6 ? AF_INET6 : AF_INET;
    body.ifa_prefixlen = entry.prefix.length;
    body.ifa_index = static_cast<unsigned>(entry.interface);
    RouteRequest request(RTM_DELADDR, 0, body);
    request.add(IFA_LOCAL, std::as_bytes(std::span(entry.prefix.bytes)).first(isV6 ? 16 : 4));
    const int error = routes.ask(request);
    return error == EADDRNOTAVAIL || error == ENODEV ? 0 : error; // Gone meanwhile
}

} // namespace

int removeAddress(const char *interface, const char *address)
{
    const std::optional<IpPrefix> prefix = parseIpPrefix(address);
    return prefix ? removeAddresses(interface, std::span(&*prefix, 1)) : EINVAL;
}

int removeAddresses(const char *interface, std::span<const IpPrefix> addresses)
{
    if (addresses.empty())
        return 0;
    if (std::strlen(interface) >= IFNAMSIZ)
        return EINVAL;
    RouteSocket routes;
    NetworkInterface on;
    const int unknown = findInterface(routes, interface, on);
    if (unknown != 0 && unknown != ENODEV)
        return unknown;
    std::array<AddressEntry, kRemovalsPerPass> found;
    for (int pass = 0; pass < kPassesMax; ++pass) {
        std::size_t count = 0;
        const auto collect = [&](const AddressEntry &one) {
            const bool isThere
                = unknown == 0 ? one.interface == on.index : one.interface != kLoopbackIndex;
            if (isThere && count < found.size()
                && std::any_of(addresses.begin(), addresses.end(),
                    [&one](const IpPrefix &address) { return one.isSameHost(address); }))
                found[count++] = one;
        };
        const int error = eachAddress(routes, collect, on.index);
        if (count == 0 && error != EINTR)
            return error == ENODEV ? 0 : error; // The addresses have gone with their interface.
        // Last first: Linux would promote the next address of a subnet each time its first one
        // goes.
        int refused = 0;
        while (count > 0) {
            if (const int failure = removeEntry(routes, found[--count]); failure != 0)
                refused = failure;
        }
        if (refused != 0)
            return refused;
    }
    return EEXIST;
}

} // namespace clustd::guard
