#include "util/interfaces.h"

#include <algorithm>
#include <net/if.h>
#include <net/if_arp.h>

#include <errno.h>
#include <sys/socket.h>

namespace clustd {
namespace {

/// @return whether @p value fits into @p target, and is there
template <std::size_t Size, typename T>
bool copy(std::span<const std::byte> value, std::array<T, Size> &target)
{
    if (value.empty() || value.size() > Size)
        return false;
    std::memcpy(target.data(), value.data(), value.size());
    return true;
}

} // namespace

std::optional<NetworkInterface> interfaceIn(const RouteReply &reply)
{
    if (reply.type() != RTM_NEWLINK && reply.type() != RTM_DELLINK)
        return std::nullopt;
    const auto body = reply.body<ifinfomsg>();
    NetworkInterface result;
    result.index = body.ifi_index;
    result.flags = body.ifi_flags;
    copy(reply.attribute<ifinfomsg>(IFLA_IFNAME), result.name);
    result.name.back() = '\0';
    const std::span<const std::byte> mac = reply.attribute<ifinfomsg>(IFLA_ADDRESS);
    const bool isAsked = body.ifi_type == ARPHRD_ETHER && (body.ifi_flags & IFF_NOARP) == 0;
    if (MacAddress bytes{}; isAsked && mac.size() == bytes.size() && copy(mac, bytes))
        result.mac = bytes;
    return result;
}

std::optional<AddressEntry> addressIn(const RouteReply &reply)
{
    if (reply.type() != RTM_NEWADDR && reply.type() != RTM_DELADDR)
        return std::nullopt;
    const auto body = reply.body<ifaddrmsg>();
    AddressEntry result;
    result.prefix.isV6 = body.ifa_family == AF_INET6;
    result.prefix.length = body.ifa_prefixlen;
    result.interface = static_cast<int>(body.ifa_index);
    result.scope = body.ifa_scope;
    result.flags = body.ifa_flags;
    // IPv6 has the first only where there is a peer; with a peer the second is that.
    const bool isRead = (body.ifa_family == AF_INET || body.ifa_family == AF_INET6)
        && (copy(reply.attribute<ifaddrmsg>(IFA_LOCAL), result.prefix.bytes)
            || copy(reply.attribute<ifaddrmsg>(IFA_ADDRESS), result.prefix.bytes));
    if (!isRead)
        return std::nullopt;
    if (const auto flags = reply.attribute<ifaddrmsg>(IFA_FLAGS);
        flags.size() == sizeof result.flags)
        std::memcpy(&result.flags, flags.data(), sizeof result.flags);
    if (const auto origin = reply.attribute<ifaddrmsg>(kAddressOriginAttribute); !origin.empty())
        result.origin = std::to_integer<std::uint8_t>(origin.front());
    copy(reply.attribute<ifaddrmsg>(IFA_LABEL), result.label);
    result.label.back() = '\0';
    return result;
}

int findInterface(RouteSocket &routes, std::string_view name, NetworkInterface &found)
{
    std::array<char, IFNAMSIZ> text{};
    if (name.empty() || name.size() >= text.size())
        return ENODEV;
    std::copy(name.begin(), name.end(), text.begin());
    RouteRequest request(RTM_GETLINK, 0, ifinfomsg{});
    request.add(IFLA_IFNAME, text);
    return routes.ask(request, [&found](const RouteReply &reply) {
        found = interfaceIn(reply).value_or(NetworkInterface());
    });
}

} // namespace clustd
