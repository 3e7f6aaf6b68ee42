#pragma once

#include "drivers/vip/clients/tcp_connection.h"
#include "util/route_socket.h"

#include <functional>

namespace clustd::drivers {

/// The TCP connections whose destination this machine translates, as it does for a port that Docker
/// publishes. They have no socket here, only an entry in connection tracking, which this class
/// never changes. Thread: any that may block.
class NatConnections
{
public:
    /// What is translated. The source is, for the connections that a container opens.
    enum class Kind { Destination, Source };
    struct Entry
    {
        TcpConnection connection; ///< As the client sees it.
        std::uint16_t targetPort = 0; ///< The server's port after the translation.
        std::uint8_t state = 0; ///< TCP_CONNTRACK_ESTABLISHED and so on
        bool isAssured = false; ///< Both ends have answered each other.
    };

    /// Whether the kernel tracks any connection. Ask this first, because the other functions would
    /// load kernel modules.
    [[nodiscard]] static bool isTracking();

    /// Reports every connection that its client may consider open.
    void list(Kind kind, const std::function<void(const Entry &)> &onEntry);
    /// Whether a server behind this machine has @p connection, or is accepting it.
    /// @param trustsEstablished false if the entry may have outlived its server
    [[nodiscard]] bool contains(const TcpConnection &connection, bool trustsEstablished);
    [[nodiscard]] bool canList();

private:
    RouteSocket m_kernel{0, NETLINK_NETFILTER};
};

} // namespace clustd::drivers
