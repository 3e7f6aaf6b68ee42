#pragma once

#include "util/interfaces.h"
#include "util/ip_prefix.h"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

/// What machines of one link say to each other about whose an address is: ARP (RFC 826, RFC 5227)
/// and neighbour discovery (RFC 4861). Bytes alone, no socket.
namespace clustd::drivers {

using Packet = std::vector<std::byte>;

/// "@p mac has @p address", said without being asked: the form of a request, which every system
/// obeys, and that of a reply, which some switches and firewalls want.
[[nodiscard]] std::vector<Packet> arpAnnouncements(const IpPrefix &address, const MacAddress &mac);
/// "Who has @p address?", asked by nobody in particular, so that no neighbour learns anything of it
/// (RFC 5227, 2.1.1).
[[nodiscard]] Packet arpProbe(const IpPrefix &address, const MacAddress &mac);

/// ICMPv6 without its check sum, which the kernel adds.
/// @param isRouter as this machine is one for others: else they forget it as their way out
[[nodiscard]] Packet neighbourAdvertisement(
    const IpPrefix &address, const MacAddress &mac, bool isRouter);
[[nodiscard]] Packet neighbourSolicitation(const IpPrefix &address, const MacAddress &mac);

/// Somebody says that @p address is at @p mac.
struct Claim
{
    IpPrefix address; ///< The prefix length means nothing
    MacAddress mac{};
};

/// What an ARP packet claims; nothing where it is none, or claims nothing.
[[nodiscard]] std::optional<Claim> claimOfArp(std::span<const std::byte> packet);
/// What a neighbour advertisement claims.
[[nodiscard]] std::optional<Claim> claimOfAdvertisement(std::span<const std::byte> packet);

/// "02:42:ac:11:00:02".
[[nodiscard]] std::string macText(const MacAddress &mac);

} // namespace clustd::drivers
