#include "link/tcp_socket.h"

#include "util/descriptor.h"
#include "util/log_categories.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <net/if.h>

#include <linux/sockios.h>
#include <linux/tcp.h> // glibc's tcp_info lacks the newer counters.
#include <netinet/in.h>
#include <netinet/ip.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace clustd::link {

void limitSegments(qintptr socket)
{
    // Setting TCP_MAXSEG on one end limits both directions. The local kernel applies the limit to
    // outgoing segments, and announces it to the peer's kernel. The limit therefore also applies to
    // a peer that runs an earlier release.
    if (setsockopt(
            static_cast<int>(socket), IPPROTO_TCP, TCP_MAXSEG, &kSegmentMax, sizeof kSegmentMax)
        != 0)
        qCDebug(lcLink, "cannot set TCP_MAXSEG: %s", std::strerror(errno));
}

std::optional<quint64> receivedBytes(qintptr socket)
{
    tcp_info info = {};
    socklen_t size = sizeof info;
    const bool isAvailable
        = getsockopt(static_cast<int>(socket), IPPROTO_TCP, TCP_INFO, &info, &size) == 0
        && size >= offsetof(tcp_info, tcpi_bytes_received) + sizeof info.tcpi_bytes_received;
    return isAvailable ? std::optional<quint64>(info.tcpi_bytes_received) : std::nullopt;
}

qint64 unconfirmedBytes(qintptr socket)
{
    int bytes = 0;
    return ioctl(static_cast<int>(socket), SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

bool hasUnreadBytes(const QAbstractSocket *socket)
{
    if (socket == nullptr)
        return false;
    int bytes = 0;
    return socket->bytesAvailable() > 0
        || (ioctl(static_cast<int>(socket->socketDescriptor()), SIOCINQ, &bytes) == 0 && bytes > 0);
}

bool isEstablished(qintptr socket)
{
    sockaddr_storage peer = {};
    socklen_t size = sizeof peer;
    return getpeername(static_cast<int>(socket), reinterpret_cast<sockaddr *>(&peer), &size) == 0;
}

std::optional<TcpCounters> tcpCounters(qintptr socket)
{
    tcp_info info = {};
    socklen_t size = sizeof info;
    if (getsockopt(static_cast<int>(socket), IPPROTO_TCP, TCP_INFO, &info, &size) != 0
        || size < offsetof(tcp_info, tcpi_dsack_dups) + sizeof info.tcpi_dsack_dups)
        return std::nullopt;
    const bool hasWindow = size >= offsetof(tcp_info, tcpi_snd_wnd) + sizeof info.tcpi_snd_wnd;
    return TcpCounters{info.tcpi_bytes_acked, info.tcpi_data_segs_out,
        info.tcpi_total_retrans - std::min(info.tcpi_dsack_dups, info.tcpi_total_retrans),
        hasWindow && info.tcpi_snd_wnd < info.tcpi_snd_mss};
}

Duration shortestTcpRoundTrip(qintptr socket)
{
    constexpr quint32 kUnmeasured = ~0U;
    tcp_info info = {};
    socklen_t size = sizeof info;
    if (getsockopt(static_cast<int>(socket), IPPROTO_TCP, TCP_INFO, &info, &size) != 0
        || info.tcpi_min_rtt == kUnmeasured)
        return {};
    return std::chrono::microseconds(info.tcpi_min_rtt);
}

void setHighPacketPriority(qintptr socket)
{
    const auto set = [socket](int level, int option, int value) {
        setsockopt(static_cast<int>(socket), level, option, &value, sizeof value);
    };
    // Set the traffic class for both IP versions, because an IPv6 socket may also carry IPv4. On an
    // IPv4 socket, the IPv6 option has no effect.
    set(IPPROTO_IP, IP_TOS, IPTOS_CLASS_CS6);
    set(IPPROTO_IPV6, IPV6_TCLASS, IPTOS_CLASS_CS6);
    // TC_PRIO_INTERACTIVE is the highest priority that needs no privileges. Set SO_PRIORITY last,
    // because setting IP_TOS overwrites it.
    constexpr int kInteractive = 6;
    set(SOL_SOCKET, SO_PRIORITY, kInteractive);
}

void refreshNeighbourCacheEntry(const QHostAddress &address)
{
    // MSG_PROXY is glibc's name for the kernel's MSG_PROBE flag. With it, the kernel looks up the
    // route but sends no packet.
    constexpr int kFlags = MSG_CONFIRM | MSG_PROXY | MSG_DONTWAIT;
    constexpr quint16 kDiscardPort = 9;
    const auto confirm = [](int family, const auto &to) {
        const Descriptor udp(::socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        ::sendto(udp.get(), nullptr, 0, kFlags, reinterpret_cast<const sockaddr *>(&to), sizeof to);
    };
    if (address.protocol() == QAbstractSocket::IPv4Protocol) {
        sockaddr_in to = {};
        to.sin_family = AF_INET;
        to.sin_port = htons(kDiscardPort);
        to.sin_addr.s_addr = htonl(address.toIPv4Address());
        confirm(AF_INET, to);
    } else if (address.protocol() == QAbstractSocket::IPv6Protocol) {
        sockaddr_in6 to = {};
        to.sin6_family = AF_INET6;
        to.sin6_port = htons(kDiscardPort);
        to.sin6_scope_id = if_nametoindex(address.scopeId().toLatin1().constData());
        std::memcpy(&to.sin6_addr, address.toIPv6Address().c, sizeof to.sin6_addr);
        confirm(AF_INET6, to);
    }
}

} // namespace clustd::link
