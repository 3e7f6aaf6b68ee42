#pragma once

#include "drivers/vip/clients/tcp_connection.h"
#include "drivers/vip/listening_sockets.h"
#include "util/instant.h"
#include "util/route_socket.h"

#include <functional>
#include <map>

namespace clustd::drivers {

/// A connected socket. Its local end is the connection's `server`.
struct TcpSocket
{
    TcpConnection connection;
    std::uint32_t boundInterface = 0;
    std::uint32_t inode = 0; ///< 0 unless a process has the socket.
    std::array<std::uint32_t, 2> cookie{}; ///< Identifies the socket within the kernel.
};

[[nodiscard]] std::vector<TcpConnection> connectionsOf(const std::vector<TcpSocket> &sockets);

struct TcpSocketState
{
    TcpSocket socket;
    bool isOrphan = false; ///< Its process has closed it, or has ended.
    bool hasOutput = false; ///< The client has not acknowledged all data.
    bool awaitsAck = false; ///< The client has not acknowledged all data, or the FIN.
    /// The service may still be reading or passing on data that the kernel has acknowledged.
    bool hasInput = false;
    Duration silentFor{}; ///< Since the last valid segment from the client.
    std::uint32_t segmentsReceived = 0; ///< Valid or not.
    /// It changes with new data and with each empty ACK from the client, but not with data that the
    /// client only repeats. A socket that is still in its handshake has none.
    std::optional<std::uint64_t> progress;
};

/// The TCP sockets of this network namespace (sock_diag(7)). Thread: any that may block.
class TcpSockets
{
public:
    enum class End { Local, Remote };

    [[nodiscard]] std::vector<ListeningSocket> listeners();
    /// Reports every connection whose @p end is at @p addresses, and that its peer may consider
    /// open. If there are many addresses, it may also report connections at others.
    void list(const std::map<IpAddress, QHostAddress> &addresses, End end,
        const std::function<void(const TcpSocket &)> &onConnection);
    /// Returns the socket of @p connection, in any state.
    [[nodiscard]] std::optional<TcpSocketState> find(
        const TcpConnection &connection, int interface);
    /// Closes @p socket with a reset. It does nothing if the socket has gone meanwhile.
    /// @return 0 or an errno; EOPNOTSUPP without CONFIG_INET_DIAG_DESTROY
    int destroy(const TcpSocket &socket);

    [[nodiscard]] bool canList();
    [[nodiscard]] bool canDestroy();

private:
    RouteSocket m_kernel{0, NETLINK_SOCK_DIAG};
};

} // namespace clustd::drivers
