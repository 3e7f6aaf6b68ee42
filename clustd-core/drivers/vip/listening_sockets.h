#pragma once

#include "util/route_socket.h"

#include <QHostAddress>

#include <vector>

namespace clustd::drivers {

/// A listening TCP socket, or a UDP socket that is not connected.
struct ListeningSocket
{
    QHostAddress address;
    quint16 port = 0;
    bool isV6Only = false;
    /// The inode of the cgroup in which the socket was created; 0 if unknown, as before Linux 5.8.
    quint64 cgroupId = 0;
    quint64 inode = 0; ///< 0 if the kernel lacks sock_diag(7).

    [[nodiscard]] bool receivesAt(const QHostAddress &destination) const;
};

/// Parses one reply of sock_diag(7).
[[nodiscard]] ListeningSocket listeningSocketIn(const RouteReply &reply);

/// Lists the sockets of both address families. The cost does not grow with the number of TCP
/// connections, unless the kernel lacks sock_diag(7). Thread: any that may block.
[[nodiscard]] std::vector<ListeningSocket> readListeningSockets(bool isUdp);

} // namespace clustd::drivers
