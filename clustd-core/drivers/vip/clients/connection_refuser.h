#pragma once

#include "drivers/vip/clients/held_addresses.h"
#include "drivers/vip/clients/tcp_segment.h"
#include "util/descriptor.h"

#include <QDeadlineTimer>
#include <QObject>
#include <QSocketNotifier>

#include <set>

#include <linux/if_packet.h>

namespace clustd::drivers {

/// Answers clients with resets (RFC 9293, 3.10.7.1) for a few seconds after the removal of a
/// virtual IP. Until the next master announces the address, clients still send to this machine. The
/// kernel would drop their SYN, and TCP repeats it only after a second, which is longer than most
/// switchovers.
///
/// It also resets the latecomers, which have connected just before the removal. Their sockets can
/// no longer send, so the refuser records their sequence numbers from the moment of its creation.
///
/// It never claims the address, and leaves no state in the kernel, so it needs no fencing.
/// Thread: the ClientWorker's. Owner: QObject parent; it deletes itself when its time is over.
/// Errors: ignored; clients then wait for that second, or for a tickle.
class ConnectionRefuser : public QObject
{
    Q_OBJECT
public:
    ConnectionRefuser(SharedAddresses held, QObject *parent);

    /// Refuses new connections to @p ports as soon as the addresses are removed.
    void addPorts(const std::set<std::uint16_t> &ports)
    {
        m_ports.insert(ports.begin(), ports.end());
    }
    /// Handles the packets that are waiting. A long job must call this now and then.
    void readPackets();
    /// Resets @p latecomers, and begins the last seconds. Call it after the removal.
    void finish(std::set<TcpConnection> latecomers);

private:
    struct Listener
    {
        Descriptor socket;
        std::unique_ptr<QSocketNotifier> notifier;
        bool isForwarding = false;
    };
    /// The last segment of a client, and the way back to it.
    struct Received
    {
        std::uint32_t acknowledgement = 0;
        int socket = -1;
        sockaddr_ll sender{};
    };

    void listen(bool isV6);
    void handle(const TcpSegment &segment, const Received &received, bool isForwarding);
    static void reply(const TcpSegment &segment, const Received &to);

    const SharedAddresses m_held;
    std::vector<Listener> m_listeners;
    std::set<std::uint16_t> m_ports;
    std::map<TcpConnection, Received> m_recorded; ///< Until finish().
    std::optional<std::set<TcpConnection>> m_latecomers; ///< From finish() on.
    QDeadlineTimer m_routerDeadline{QDeadlineTimer::Forever};
};

} // namespace clustd::drivers
