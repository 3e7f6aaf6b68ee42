#pragma once

#include "drivers/vip/clients/tcp_connection.h"

#include <optional>

namespace clustd::drivers {

/// The IP and TCP headers of a segment, with the timestamps as their only option.
inline constexpr std::size_t kSegmentHeadersMax = 72;

struct TcpSegment
{
    TcpConnection connection;
    std::uint8_t flags = 0; ///< TH_SYN and so on
    std::uint32_t sequence = 0;
    std::uint32_t acknowledgement = 0;
    std::uint16_t window = 0;
    /// The option as Linux sends it. A client may drop a segment that lacks it (RFC 7323, 3.2).
    std::optional<std::array<std::uint8_t, 12>> timestamps = {};
    std::uint32_t length = 0; ///< The size of the payload in bytes.
};

/// Parses an IP packet from a client. Returns nothing unless it is TCP, and has no IP options,
/// extension headers or fragments. A signed segment is ignored too, because clustd cannot answer
/// it.
[[nodiscard]] std::optional<TcpSegment> parseClientSegment(std::span<const std::uint8_t> packet);
/// Returns the IP packet that carries @p segment, without data, from the server to the client.
[[nodiscard]] std::vector<std::uint8_t> packetToClient(const TcpSegment &segment);

} // namespace clustd::drivers
