#include "link/tcp_socket.h"

#include "util/log_categories.h"

#include <cerrno>
#include <cstddef>
#include <cstring>

#include <linux/sockios.h>
#include <linux/tcp.h> // glibc's tcp_info ends before the counter
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace clustd::link {

void limitSegments(qintptr socket)
{
    // What we announce bounds the other side, which may be an older release, and what the kernel
    // keeps of it bounds us.
    if (setsockopt(
            static_cast<int>(socket), IPPROTO_TCP, TCP_MAXSEG, &kSegmentMax, sizeof kSegmentMax)
        != 0)
        qCDebug(lcLink, "TCP_MAXSEG refused: %s", std::strerror(errno));
}

std::optional<quint64> receivedBytes(qintptr socket)
{
    tcp_info info = {};
    socklen_t size = sizeof info;
    const bool isTold
        = getsockopt(static_cast<int>(socket), IPPROTO_TCP, TCP_INFO, &info, &size) == 0
        && size >= offsetof(tcp_info, tcpi_bytes_received) + sizeof info.tcpi_bytes_received;
    return isTold ? std::optional<quint64>(info.tcpi_bytes_received) : std::nullopt;
}

qint64 unconfirmedBytes(qintptr socket)
{
    int bytes = 0;
    return ioctl(static_cast<int>(socket), SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

} // namespace clustd::link
