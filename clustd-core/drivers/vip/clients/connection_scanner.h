#pragma once

#include "drivers/vip/clients/held_addresses.h"
#include "drivers/vip/clients/tcp_sockets.h"

#include <set>
#include <utility>

namespace clustd::drivers {

/// Finds the connections that this machine has accepted at its virtual IPs, during one tenure.
///
/// It leaves out SSH, because a reset would send SIGHUP to the command that has caused the move. It
/// also leaves out clustd's own port.
///
/// Thread: the ClientWorker's.
class ConnectionScanner
{
public:
    /// Together, the lists have at most kConnectionsMax entries.
    struct Scan
    {
        std::vector<TcpSocket> sockets;
        std::vector<TcpConnection> translated; ///< See NatConnections.
        bool isComplete = true;

        [[nodiscard]] std::vector<TcpConnection> connections() const;
    };

    [[nodiscard]] Scan scan(const AddressesByDriver &held);
    /// Makes the next scan examine every port for SSH again. A socket-activated server may not have
    /// been running when its port was first examined.
    void distrustPorts() { m_examinedPorts.clear(); }

private:
    using Endpoint = std::pair<IpAddress, std::uint16_t>;

    void spareSsh(Scan &scan, const std::vector<ListeningSocket> &listeners);

    /// Where the last scan has found a listener or an accepted connection. The kernel does not
    /// record which side has opened a connection, and a connection can outlive its listener.
    std::set<Endpoint> m_accepting;
    std::set<std::uint16_t> m_examinedPorts;
    std::set<std::uint16_t> m_sshPorts{22};
};

} // namespace clustd::drivers
