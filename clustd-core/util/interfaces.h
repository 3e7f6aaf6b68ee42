#pragma once

#include "util/ip_prefix.h"
#include "util/route_socket.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include <linux/if_addr.h>
#include <linux/rtnetlink.h>

/// Network interfaces and their addresses, as the kernel lists them. Allocates nothing.
namespace clustd {

/// IFA_PROTO, which the headers of Linux before 5.18 lack. Those kernels ignore the attribute.
inline constexpr std::uint16_t kAddressOriginAttribute = 11;

using MacAddress = std::array<std::uint8_t, 6>;

struct NetworkInterface
{
    int index = 0;
    std::array<char, 16> name{}; ///< Ends with a NUL
    unsigned flags = 0; ///< IFF_... of netdevice(7)
    std::optional<MacAddress> mac; ///< Nothing where it is no Ethernet, or nobody asks there (ARP)

    friend bool operator==(const NetworkInterface &, const NetworkInterface &) = default;
};

/// One address as an interface has it.
struct AddressEntry
{
    IpPrefix prefix;
    int interface = 0; ///< The interface's index
    std::uint32_t flags = 0; ///< IFA_F_...
    std::uint8_t scope = 0; ///< RT_SCOPE_...
    std::uint8_t origin = 0; ///< IFA_PROTO: who has put it there, if that one says so
    std::array<char, 16> label{}; ///< Ends with a NUL; empty for IPv6

    /// Whatever the length of the prefix.
    [[nodiscard]] bool isSameHost(const IpPrefix &other) const
    {
        return prefix.isV6 == other.isV6 && prefix.bytes == other.bytes;
    }
};

/// What an RTM_NEWLINK or RTM_DELLINK is about.
[[nodiscard]] std::optional<NetworkInterface> interfaceIn(const RouteReply &reply);
/// What an RTM_NEWADDR or RTM_DELADDR is about.
[[nodiscard]] std::optional<AddressEntry> addressIn(const RouteReply &reply);

/// @return 0 or an errno: ENODEV when there is no @p name. Not if_nametoindex(), which may load a
/// module for an interface that is gone.
[[nodiscard]] int findInterface(
    RouteSocket &routes, std::string_view name, NetworkInterface &found);

/// @return as RouteSocket::ask()
template <typename Each> int eachInterface(RouteSocket &routes, const Each &each)
{
    return routes.ask(RouteRequest(RTM_GETLINK, NLM_F_DUMP, ifinfomsg{}), [&](const auto &reply) {
        if (const std::optional<NetworkInterface> one = interfaceIn(reply))
            each(*one);
    });
}

/// @param interface unless it is 0, Linux 4.20 and later list only the addresses of this interface
/// @return as RouteSocket::ask()
template <typename Each> int eachAddress(RouteSocket &routes, const Each &each, int interface = 0)
{
    ifaddrmsg wanted{};
    wanted.ifa_index = static_cast<unsigned>(interface);
    return routes.ask(RouteRequest(RTM_GETADDR, NLM_F_DUMP, wanted), [&](const auto &reply) {
        if (const std::optional<AddressEntry> one = addressIn(reply))
            each(*one);
    });
}

} // namespace clustd
