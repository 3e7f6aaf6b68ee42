#pragma once

#include "drivers/contract/drain_message.h"
#include "drivers/vip/clients/client_waker.h"
#include "drivers/vip/clients/connection_scanner.h"
#include "drivers/vip/drain/drain_footprint.h"

namespace clustd::drivers {

/// The old master's side of a drain. It keeps one driver's addresses on `lo`, so that their
/// connections continue, and watches these connections.
///
/// Thread: the ClientWorker's. Errors: texts that say why the drain must end; empty if it need not.
class OutgoingDrain
{
public:
    /// @param scanner the tenure's, which knows the ports of the service
    OutgoingDrain(const SharedAddresses &held, ConnectionScanner scanner, Duration duration);

    /// Call it before the driver removes its addresses.
    [[nodiscard]] QString begin(QDeadlineTimer deadline);
    /// Renews the addresses, and lists the connections. Call it a few times a second.
    [[nodiscard]] QString poll();
    void recordReply();
    /// Resets the remaining connections, except those whose data the service has yet to read.
    void resetConnections();

    /// Whether no connection is left, or the deadline has passed.
    [[nodiscard]] bool isOver() const;
    [[nodiscard]] Term token() const { return m_held->token; }
    [[nodiscard]] DrainMessage message() const;
    [[nodiscard]] qint64 connectionCount() const { return m_connectionCount; }
    [[nodiscard]] Duration elapsed() const;
    /// Returns the connections that have begun since the drain began, each only once.
    [[nodiscard]] std::vector<TcpConnection> takeNewConnections();

private:
    std::vector<TcpSocket> scan();
    void provokePackets(const std::vector<TcpSocket> &sockets);
    [[nodiscard]] QString checkRoutes() const;

    const SharedAddresses m_held;
    const AddressesByDriver m_addresses;
    const Duration m_duration;
    const Instant m_beganAt;
    ConnectionScanner m_scanner;
    ClientWaker m_waker;
    DrainFootprint m_footprint;
    std::set<TcpConnection> m_known;
    std::vector<TcpConnection> m_new;
    qint64 m_connectionCount = 0;
    std::uint64_t m_arrived = 0;
    Instant m_heardAt = kNever; ///< The last reply of the new master, or else the end of begin().
    int m_replyCount = 0;
    bool m_areRoutesChecked = false;
};

} // namespace clustd::drivers
