#include "drivers/vip/clients/segment_tap.h"

#include <QtEndian>

#include <net/if_arp.h>

#include <linux/filter.h>
#include <linux/if_packet.h>
#include <linux/ip.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <poll.h>
#include <sys/socket.h>

namespace clustd::drivers {

namespace {

constexpr int kCaptureBufferBytes = 2 * 1024 * 1024;
/// A flood must not keep the worker from its other jobs.
constexpr int kPacketsPerReadMax = 4096;
constexpr std::uint32_t kCapturedBytes = ETH_HLEN + kSegmentHeadersMax;
constexpr std::uint32_t kArpSenderAt = ETH_HLEN + offsetof(ether_arp, arp_spa);
constexpr std::uint32_t kIpv4ProtocolAt = ETH_HLEN + offsetof(iphdr, protocol);
constexpr std::uint32_t kIpv4SourceAt = ETH_HLEN + offsetof(iphdr, saddr);
constexpr std::uint32_t kIpv6ProtocolAt = ETH_HLEN + offsetof(ip6_hdr, ip6_nxt);
constexpr std::uint32_t kIpv6SourceAt = ETH_HLEN + offsetof(ip6_hdr, ip6_src);

/// Passes TCP to and from @p addresses, and ARP and ICMPv6 from them. It compares only the last
/// four bytes of an address, whose offset it first loads into the register X.
std::vector<sock_filter> captureFilter(const std::vector<IpAddress> &addresses)
{
    constexpr sock_filter kDrop{BPF_RET, 0, 0, 0};
    constexpr sock_filter kLoadDirection{
        BPF_LD | BPF_W | BPF_ABS, 0, 0, quint32(SKF_AD_OFF + SKF_AD_PKTTYPE)};
    std::vector<sock_filter> filter{
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, offsetof(ethhdr, h_proto)},
        {BPF_LDX | BPF_IMM, 0, 0, kArpSenderAt}, {BPF_JMP | BPF_JEQ, 18, 0, ETH_P_ARP},
        {BPF_JMP | BPF_JEQ, 10, 0, ETH_P_IP}, {BPF_JMP | BPF_JEQ, 0, 8, ETH_P_IPV6},
        {BPF_LDX | BPF_IMM, 0, 0, kIpv6SourceAt + 12}, // IPv6
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, kIpv6ProtocolAt},
        {BPF_JMP | BPF_JEQ, 13, 0, IPPROTO_ICMPV6}, {BPF_JMP | BPF_JEQ, 0, 4, IPPROTO_TCP},
        kLoadDirection, {BPF_JMP | BPF_JEQ, 10, 0, PACKET_OUTGOING},
        {BPF_LDX | BPF_IMM, 0, 0, kIpv6SourceAt + 16 + 12}, {BPF_JMP | BPF_JA, 0, 0, 8}, kDrop,
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, kIpv4ProtocolAt}, // IPv4
        {BPF_JMP | BPF_JEQ, 1, 0, IPPROTO_TCP}, kDrop, {BPF_LDX | BPF_IMM, 0, 0, kIpv4SourceAt},
        kLoadDirection, {BPF_JMP | BPF_JEQ, 1, 0, PACKET_OUTGOING},
        {BPF_LDX | BPF_IMM, 0, 0, kIpv4SourceAt + 4},
        {BPF_LD | BPF_W | BPF_IND, 0, 0, 0}, // All paths that pass a packet end here.
    };
    for (const IpAddress &address : addresses) {
        const auto end = qFromBigEndian<quint32>(address.bytes().last(sizeof(quint32)).data());
        filter.push_back({BPF_JMP | BPF_JEQ, 0, 1, end});
        filter.push_back({BPF_RET, 0, 0, kCapturedBytes});
    }
    filter.push_back(kDrop);
    return filter;
}

} // namespace

void SegmentTap::listen(const std::vector<IpAddress> &addresses)
{
    std::vector<sock_filter> filter = captureFilter(addresses);
    const sock_fprog program{quint16(filter.size()), filter.data()};
    if (!m_notifier)
        m_socket.reset(::socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int number = m_socket.get();
    sockaddr_ll local{};
    local.sll_family = AF_PACKET;
    local.sll_protocol = qToBigEndian<quint16>(ETH_P_ALL); // No other value sees outgoing packets.
    if (::setsockopt(number, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0
        || m_notifier
        || ::bind(number, reinterpret_cast<const sockaddr *>(&local), sizeof local) != 0)
        return;
    for (const int buffer : {SO_RCVBUFFORCE, SO_SNDBUFFORCE})
        ::setsockopt(number, SOL_SOCKET, buffer, &kCaptureBufferBytes, sizeof kCaptureBufferBytes);
    m_notifier = std::make_unique<QSocketNotifier>(number, QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &SegmentTap::readPackets);
}

void SegmentTap::close()
{
    m_notifier.reset();
    m_socket.reset();
}

void SegmentTap::readPackets()
{
    for (int count = 0; count < kPacketsPerReadMax; ++count) {
        std::array<std::uint8_t, kCapturedBytes> bytes{};
        sockaddr_ll link{};
        socklen_t linkSize = sizeof link;
        const ssize_t size = ::recvfrom(m_socket.get(), bytes.data(), bytes.size(), 0,
            reinterpret_cast<sockaddr *>(&link), &linkSize);
        if (size < ETH_HLEN)
            return;
        const std::span<const std::uint8_t> frame(bytes);
        const bool isOutgoing = link.sll_pkttype == PACKET_OUTGOING;
        const quint16 protocol = qFromBigEndian(link.sll_protocol);
        if (protocol == ETH_P_ARP
            || (protocol == ETH_P_IPV6 && frame[kIpv6ProtocolAt] == IPPROTO_ICMPV6)) {
            if (!isOutgoing)
                Q_EMIT claimed(IpAddress(protocol == ETH_P_ARP ? frame.subspan(kArpSenderAt, 4)
                                                               : frame.subspan(kIpv6SourceAt, 16)),
                    link.sll_ifindex);
            continue;
        }
        auto segment = parseClientSegment(frame.first(std::size_t(size)).subspan(ETH_HLEN));
        if (!segment || link.sll_hatype != ARPHRD_ETHER
            || (!isOutgoing && link.sll_pkttype != PACKET_HOST))
            continue;
        Path path{link.sll_ifindex};
        std::ranges::copy(frame.subspan(isOutgoing ? 0 : ETH_ALEN, ETH_ALEN), path.nextHop.begin());
        std::ranges::copy(frame.subspan(isOutgoing ? ETH_ALEN : 0, ETH_ALEN), path.own.begin());
        if (isOutgoing)
            segment->connection = segment->connection.reversed();
        Q_EMIT captured(*segment, !isOutgoing, path);
    }
}

bool SegmentTap::awaitPackets(QDeadlineTimer deadline)
{
    pollfd input{m_socket.get(), POLLIN, 0};
    if (deadline.hasExpired() || ::poll(&input, 1, int(deadline.remainingTime())) <= 0)
        return false;
    readPackets();
    return true;
}

void SegmentTap::sendToClient(const TcpSegment &segment, const Path &path) const
{
    const quint16 protocol = segment.connection.server.isV6() ? ETH_P_IPV6 : ETH_P_IP;
    std::vector<std::uint8_t> frame(path.nextHop.begin(), path.nextHop.end());
    frame.append_range(path.own);
    frame.append_range(std::array{std::uint8_t(protocol >> 8U), std::uint8_t(protocol)});
    frame.append_range(packetToClient(segment));
    sockaddr_ll link{};
    link.sll_family = AF_PACKET;
    link.sll_protocol = qToBigEndian(protocol);
    link.sll_ifindex = path.interface;
    ::sendto(m_socket.get(), frame.data(), frame.size(), 0,
        reinterpret_cast<const sockaddr *>(&link), sizeof link);
}

} // namespace clustd::drivers
