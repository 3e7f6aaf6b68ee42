#pragma once

#include "drivers/vip/clients/tcp_connection.h"

#include <optional>

#include <linux/filter.h>

namespace clustd::drivers {

/// The IP and TCP headers of a segment, without options.
inline constexpr std::size_t kSegmentHeadersMax = 60;

struct TcpSegment
{
    TcpConnection connection;
    std::uint8_t flags = 0; ///< TH_SYN and so on
    std::uint32_t sequence = 0;
    std::uint32_t acknowledgement = 0;
};

/// Parses an IP packet from a client. Returns nothing unless it is TCP, and has no IP options,
/// extension headers or fragments.
[[nodiscard]] std::optional<TcpSegment> parseClientSegment(std::span<const std::uint8_t> packet);
/// Returns the IP packet that carries @p segment, without data, from the server to the client.
[[nodiscard]] std::vector<std::uint8_t> packetToClient(const TcpSegment &segment);

/// Returns a socket filter that passes the headers of TCP packets to those of @p addresses that
/// belong to the family. It compares only the last four bytes of an address.
[[nodiscard]] std::vector<sock_filter> segmentFilter(
    const std::vector<IpAddress> &addresses, bool isV6);

} // namespace clustd::drivers
