#include "drivers/vip/connection_refuser.h"

#include "util/read_file.h"

#include <QtEndian>

#include <algorithm>
#include <array>
#include <chrono>

#include <linux/filter.h>
#include <linux/if_packet.h>
#include <netinet/if_ether.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::seconds kRefusalDuration{3};

/// The first byte, the sizes and the offsets of an IP header. It ends with the two addresses.
struct IpHeaderLayout
{
    std::uint8_t firstByte;
    std::size_t size, addressSize, lengthAt, protocolAt, hopLimitAt;
};
constexpr IpHeaderLayout kIpv4Layout{0x45, 20, 4, 2, 9, 8};
constexpr IpHeaderLayout kIpv6Layout{0x60, 40, 16, 4, 6, 7};
constexpr std::size_t kIpv4FragmentAt = 6, kIpv4ChecksumAt = 10;
constexpr std::size_t kTcpHeaderSize = 20, kTcpDestinationAt = 2, kTcpSequenceAt = 4, kTcpAckAt = 8,
                      kTcpSizeAt = 12, kTcpFlagsAt = 13, kTcpChecksumAt = 16;
constexpr std::size_t kSynBytesMax = kIpv6Layout.size + kTcpHeaderSize;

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

std::vector<std::uint8_t> tcpResetFor(
    std::span<const std::uint8_t> packet, const IpPrefix &address, std::uint16_t port)
{
    const IpHeaderLayout &ip = address.isV6 ? kIpv6Layout : kIpv4Layout;
    if (packet.size() < ip.size + kTcpHeaderSize)
        return {};
    const std::size_t destinationAt = ip.size - ip.addressSize;
    const std::size_t sourceAt = destinationAt - ip.addressSize;
    const auto destination = packet.subspan(destinationAt, ip.addressSize);
    const auto syn = packet.subspan(ip.size);
    const bool isPlainHeader = address.isV6 ? (packet[0] & 0xf0U) == ip.firstByte
                                            : packet[0] == ip.firstByte
            && (qFromBigEndian<quint16>(&packet[kIpv4FragmentAt]) & 0x3fffU) == 0;
    if (!isPlainHeader || packet[ip.protocolAt] != IPPROTO_TCP
        || !std::equal(destination.begin(), destination.end(), address.bytes.begin())
        || qFromBigEndian<quint16>(&syn[kTcpDestinationAt]) != port
        || (syn[kTcpFlagsAt] & (TH_SYN | TH_ACK | TH_RST)) != TH_SYN)
        return {};

    std::vector<std::uint8_t> bytes(ip.size + kTcpHeaderSize);
    const std::span<std::uint8_t> reply(bytes);
    reply[0] = ip.firstByte;
    qToBigEndian(quint16(address.isV6 ? kTcpHeaderSize : reply.size()), &reply[ip.lengthAt]);
    reply[ip.protocolAt] = IPPROTO_TCP;
    reply[ip.hopLimitAt] = 64;
    std::copy_n(&packet[destinationAt], ip.addressSize, &reply[sourceAt]);
    std::copy_n(&packet[sourceAt], ip.addressSize, &reply[destinationAt]);
    if (!address.isV6)
        qToBigEndian(internetChecksum(reply.first(ip.size), 0), &reply[kIpv4ChecksumAt]);

    const auto reset = reply.subspan(ip.size);
    qToBigEndian(port, reset.data());
    std::copy_n(syn.data(), sizeof port, &reset[kTcpDestinationAt]);
    qToBigEndian(qFromBigEndian<quint32>(&syn[kTcpSequenceAt]) + 1, &reset[kTcpAckAt]);
    reset[kTcpSizeAt] = (kTcpHeaderSize / 4) << 4U;
    reset[kTcpFlagsAt] = TH_RST | TH_ACK;
    // The pseudo-header consists of the addresses, the protocol and the length.
    qToBigEndian(internetChecksum(reply.subspan(sourceAt), IPPROTO_TCP + kTcpHeaderSize),
        &reset[kTcpChecksumAt]);
    return bytes;
}

ConnectionRefuser::ConnectionRefuser(QObject *parent)
    : QObject(parent)
    , m_endTimer(this)
{
    m_endTimer.setSingleShot(true);
    connect(&m_endTimer, &QTimer::timeout, this, &ConnectionRefuser::stop);
}

void ConnectionRefuser::start(
    const NetworkInterface &interface, const std::vector<IpPrefix> &addresses, std::uint16_t port)
{
    stop();
    m_interfaceIndex = interface.index;
    m_addresses = addresses;
    m_port = port;
    m_endTimer.start(kRefusalDuration);
    for (const bool isV6 : {false, true}) {
        // A router passes the packets on to the next master.
        const bool isForwarding
            = readFileOrEmpty(
                  u"/proc/sys/net/%1/conf/%2/forwarding"_s.arg(
                      isV6 ? u"ipv6"_s : u"ipv4"_s, QString::fromLocal8Bit(interface.name.data())))
                  .trimmed()
            != "0";
        if (interface.mac && !isForwarding
            && std::ranges::count(addresses, isV6, &IpPrefix::isV6) > 0)
            listen(isV6);
    }
}

void ConnectionRefuser::listen(bool isV6)
{
    // The filter passes only the headers of a SYN to the port, so other traffic costs nothing.
    const std::size_t tcpAt = isV6 ? kIpv6Layout.size : kIpv4Layout.size;
    std::array<sock_filter, 6> filter{{
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, quint32(tcpAt + kTcpDestinationAt)},
        {BPF_JMP | BPF_JEQ, 0, 3, m_port},
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, quint32(tcpAt + kTcpFlagsAt)},
        {BPF_JMP | BPF_JSET, 0, 1, TH_SYN},
        {BPF_RET, 0, 0, kSynBytesMax},
        {BPF_RET, 0, 0, 0},
    }};
    const sock_fprog program{quint16(filter.size()), filter.data()};
    sockaddr_ll local{};
    local.sll_family = AF_PACKET;
    local.sll_protocol = qToBigEndian<quint16>(isV6 ? ETH_P_IPV6 : ETH_P_IP);
    local.sll_ifindex = m_interfaceIndex;
    Descriptor socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int number = socket.get();
    if (!socket.isOpen()
        || ::setsockopt(number, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0
        || ::bind(number, reinterpret_cast<const sockaddr *>(&local), sizeof local) != 0)
        return;
    auto notifier = std::make_unique<QSocketNotifier>(number, QSocketNotifier::Read);
    connect(
        notifier.get(), &QSocketNotifier::activated, this, [this, number] { refuseNext(number); });
    m_listeners.push_back({std::move(socket), std::move(notifier)});
}

/// Handles one packet per turn of the event loop, so that a flood cannot starve the drivers.
void ConnectionRefuser::refuseNext(int socket) const
{
    std::array<std::uint8_t, kSynBytesMax> packet{};
    sockaddr_ll sender{};
    socklen_t senderSize = sizeof sender;
    auto *senderAddress = reinterpret_cast<sockaddr *>(&sender);
    const ssize_t size
        = ::recvfrom(socket, packet.data(), packet.size(), 0, senderAddress, &senderSize);
    if (size <= 0 || sender.sll_pkttype != PACKET_HOST || sender.sll_ifindex != m_interfaceIndex)
        return;
    for (const IpPrefix &address : m_addresses) {
        const auto reply = tcpResetFor({packet.data(), std::size_t(size)}, address, m_port);
        if (!reply.empty())
            ::sendto(socket, reply.data(), reply.size(), 0, senderAddress, sizeof sender);
    }
}

} // namespace clustd::drivers
