#include "drivers/vip/clients/segment_sender.h"

#include <cstring>

#include <netinet/in.h>
#include <sys/socket.h>

namespace clustd::drivers {

namespace {

/// Packets to clients that have gone stay in the buffer until their ARP requests have timed out.
constexpr int kSegmentBufferBytes = 2 * 1024 * 1024;

/// Calls @p use with the arguments for bind() or sendto(), and returns its result.
template <typename Use> auto withSocketAddress(const IpAddress &address, int interface, Use use)
{
    sockaddr_in v4{};
    sockaddr_in6 v6{};
    if (!address.isV6()) {
        v4.sin_family = AF_INET;
        std::memcpy(&v4.sin_addr, address.bytes().data(), sizeof v4.sin_addr);
        return use(reinterpret_cast<const sockaddr *>(&v4), socklen_t{sizeof v4});
    }
    v6.sin6_family = AF_INET6;
    v6.sin6_scope_id
        = std::uint32_t(interface); // The kernel uses it only for link-local addresses.
    std::memcpy(&v6.sin6_addr, address.bytes().data(), sizeof v6.sin6_addr);
    return use(reinterpret_cast<const sockaddr *>(&v6), socklen_t{sizeof v6});
}

} // namespace

void SegmentSender::sendToClient(const TcpSegment &segment, int interface)
{
    send(segment.connection.server, segment, interface);
}

void SegmentSender::sendToService(TcpSegment segment, int interface)
{
    segment.connection = segment.connection.reversed();
    send(segment.connection.client, segment, interface);
}

/// The socket is bound to the virtual IP, so that routing rules for that source apply. It lacks
/// SO_BROADCAST, so the kernel refuses the broadcast address of a subnet.
void SegmentSender::send(const IpAddress &server, const TcpSegment &segment, int interface)
{
    Descriptor &socket = m_sockets[server];
    if (!socket.isOpen()) {
        socket.reset(::socket(server.isV6() ? AF_INET6 : AF_INET,
            SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW));
        const auto bind = [&socket](const sockaddr *address, socklen_t size) {
            return ::bind(socket.get(), address, size);
        };
        if (withSocketAddress(server, interface, bind) != 0)
            return socket.reset();
        ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDBUFFORCE, &kSegmentBufferBytes,
            sizeof kSegmentBufferBytes);
    }
    const std::vector<std::uint8_t> packet = packetToClient(segment);
    withSocketAddress(
        segment.connection.client, interface, [&](const sockaddr *address, socklen_t size) {
            return ::sendto(socket.get(), packet.data(), packet.size(), 0, address, size);
        });
}

} // namespace clustd::drivers
