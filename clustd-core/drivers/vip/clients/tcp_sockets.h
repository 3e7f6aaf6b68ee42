#pragma once

#include "drivers/vip/clients/tcp_connection.h"
#include "drivers/vip/listening_sockets.h"
#include "util/route_socket.h"

#include <functional>

namespace clustd::drivers {

/// A connected socket. Its local end is the connection's `server`.
struct TcpSocket
{
    TcpConnection connection;
    std::uint32_t boundInterface = 0;
    std::uint32_t inode = 0; ///< 0 unless a process has the socket.
    std::array<std::uint32_t, 2> cookie{}; ///< Identifies the socket within the kernel.
};

/// The TCP sockets of this network namespace (sock_diag(7)). Thread: any that may block.
class TcpSockets
{
public:
    /// Reports every listener, and after them every connection that its peer may consider open.
    void list(const std::function<void(const ListeningSocket &)> &onListener,
        const std::function<void(const TcpSocket &)> &onConnection);
    /// Whether a socket in any state belongs to @p connection.
    [[nodiscard]] bool contains(const TcpConnection &connection, int interface);
    /// Closes @p socket with a reset. It does nothing if the socket has gone meanwhile.
    /// @return 0 or an errno; EOPNOTSUPP without CONFIG_INET_DIAG_DESTROY
    int destroy(const TcpSocket &socket);

    [[nodiscard]] bool canList();
    [[nodiscard]] bool canDestroy();

private:
    RouteSocket m_kernel{0, NETLINK_SOCK_DIAG};
};

} // namespace clustd::drivers
