#include "drivers/vip/clients/tcp_segment.h"

#include <QtEndian>

#include <algorithm>

#include <netinet/in.h>
#include <netinet/tcp.h>

namespace clustd::drivers {

namespace {

/// The first byte, the sizes and the offsets of an IP header. It ends with the two addresses.
struct IpHeaderLayout
{
    std::uint8_t firstByte;
    std::size_t size, addressSize, lengthAt, protocolAt, hopLimitAt;

    [[nodiscard]] constexpr std::size_t sourceAt() const { return size - 2 * addressSize; }
    [[nodiscard]] constexpr std::size_t destinationAt() const { return size - addressSize; }
};
constexpr IpHeaderLayout kIpv4Layout{0x45, 20, 4, 2, 9, 8};
constexpr IpHeaderLayout kIpv6Layout{0x60, 40, 16, 4, 6, 7};
constexpr std::size_t kIpv4FragmentAt = 6, kIpv4ChecksumAt = 10;
constexpr std::size_t kTcpHeaderSize = 20, kTcpDestinationAt = 2, kTcpSequenceAt = 4, kTcpAckAt = 8,
                      kTcpSizeAt = 12, kTcpFlagsAt = 13, kTcpWindowAt = 14, kTcpChecksumAt = 16;
constexpr std::uint8_t kTcpMd5Option = 19, kTcpAoOption = 29;

/// Computes the checksum of RFC 1071 over an even number of bytes, beginning with @p sum.
quint16 internetChecksum(std::span<const std::uint8_t> bytes, std::size_t sum)
{
    for (std::size_t at = 0; at < bytes.size(); at += 2)
        sum += qFromBigEndian<quint16>(&bytes[at]);
    while (sum > 0xffffU)
        sum = (sum & 0xffffU) + (sum >> 16U);
    return quint16(~sum);
}

} // namespace

std::optional<TcpSegment> parseClientSegment(std::span<const std::uint8_t> packet)
{
    const bool isV6 = !packet.empty() && (packet[0] & 0xf0U) == kIpv6Layout.firstByte;
    const IpHeaderLayout &ip = isV6 ? kIpv6Layout : kIpv4Layout;
    if (packet.size() < ip.size + kTcpHeaderSize || packet[ip.protocolAt] != IPPROTO_TCP)
        return std::nullopt;
    if (!isV6
        && (packet[0] != ip.firstByte
            || (qFromBigEndian<quint16>(&packet[kIpv4FragmentAt]) & 0x3fffU) != 0))
        return std::nullopt;
    const auto tcp = packet.subspan(ip.size);
    const TcpConnection connection{IpAddress(packet.subspan(ip.destinationAt(), ip.addressSize)),
        IpAddress(packet.subspan(ip.sourceAt(), ip.addressSize)),
        qFromBigEndian<quint16>(&tcp[kTcpDestinationAt]), qFromBigEndian<quint16>(tcp.data())};
    if (connection.server.isV6() != isV6 || connection.client.isV6() != isV6)
        return std::nullopt;
    TcpSegment segment{connection, tcp[kTcpFlagsAt], qFromBigEndian<quint32>(&tcp[kTcpSequenceAt]),
        qFromBigEndian<quint32>(&tcp[kTcpAckAt]), qFromBigEndian<quint16>(&tcp[kTcpWindowAt])};
    const std::size_t tcpSize = std::size_t{4} * (tcp[kTcpSizeAt] >> 4U);
    const auto options
        = tcp.first(std::clamp(tcpSize, kTcpHeaderSize, tcp.size())).subspan(kTcpHeaderSize);
    const auto option
        = std::ranges::find_if(options, [](std::uint8_t kind) { return kind != TCPOPT_NOP; });
    if (option != options.end() && (*option == kTcpMd5Option || *option == kTcpAoOption))
        return std::nullopt;
    const std::size_t headersSize = (isV6 ? 0 : ip.size) + tcpSize;
    segment.length = std::uint32_t(
        std::max<std::size_t>(qFromBigEndian<quint16>(&packet[ip.lengthAt]), headersSize)
        - headersSize);
    if (options.size() >= TCPOLEN_TSTAMP_APPA
        && qFromBigEndian<quint32>(options.data()) == TCPOPT_TSTAMP_HDR)
        std::ranges::copy(options.first(TCPOLEN_TSTAMP_APPA), segment.timestamps.emplace().begin());
    return segment;
}

std::vector<std::uint8_t> packetToClient(const TcpSegment &segment)
{
    const TcpConnection &connection = segment.connection;
    const bool isV6 = connection.server.isV6();
    const IpHeaderLayout &ip = isV6 ? kIpv6Layout : kIpv4Layout;
    std::vector<std::uint8_t> bytes(ip.size + kTcpHeaderSize);
    if (segment.timestamps)
        bytes.append_range(*segment.timestamps);
    const std::size_t tcpSize = bytes.size() - ip.size;
    const std::span<std::uint8_t> packet(bytes);
    packet[0] = ip.firstByte;
    qToBigEndian(quint16(isV6 ? tcpSize : packet.size()), &packet[ip.lengthAt]);
    packet[ip.protocolAt] = IPPROTO_TCP;
    packet[ip.hopLimitAt] = 64;
    std::ranges::copy(connection.server.bytes(), &packet[ip.sourceAt()]);
    std::ranges::copy(connection.client.bytes(), &packet[ip.destinationAt()]);
    if (!isV6)
        qToBigEndian(internetChecksum(packet.first(ip.size), 0), &packet[kIpv4ChecksumAt]);

    const auto tcp = packet.subspan(ip.size);
    qToBigEndian(connection.serverPort, tcp.data());
    qToBigEndian(connection.clientPort, &tcp[kTcpDestinationAt]);
    qToBigEndian(segment.sequence, &tcp[kTcpSequenceAt]);
    qToBigEndian(segment.acknowledgement, &tcp[kTcpAckAt]);
    tcp[kTcpSizeAt] = std::uint8_t(tcpSize / 4 << 4U);
    tcp[kTcpFlagsAt] = segment.flags;
    qToBigEndian(segment.window, &tcp[kTcpWindowAt]);
    // The pseudo-header consists of the addresses, the protocol and the length.
    qToBigEndian(internetChecksum(packet.subspan(ip.sourceAt()), IPPROTO_TCP + tcpSize),
        &tcp[kTcpChecksumAt]);
    return bytes;
}

} // namespace clustd::drivers
