#pragma once

#include "drivers/vip/clients/held_addresses.h"
#include "drivers/vip/clients/tcp_segment.h"
#include "drivers/vip/clients/tcp_sockets.h"
#include "util/descriptor.h"

#include <QDeadlineTimer>
#include <QObject>
#include <QSocketNotifier>
#include <QTimer>

#include <set>

#include <linux/if_packet.h>

namespace clustd::drivers {

/// Answers clients with resets (RFC 9293, 3.10.7.1) for a few seconds after the removal of a
/// virtual IP. Until the next master announces the address, clients still send to this machine.
///
/// It resets the connections that are left at the removal. Their sockets can no longer send, so the
/// refuser records their sequence numbers beforehand.
///
/// It refuses new connections only at the ports of a database, which has stopped before. The kernel
/// drops any other SYN. The client repeats it after a second, and then reaches the next master.
///
/// It never claims the address, and leaves no state in the kernel, so it needs no fencing. All
/// drivers share it, because closing a packet socket blocks for about 10 ms.
/// Thread: the ClientWorker's. Errors: ignored; clients then wait for that second, or for a tickle.
class ConnectionRefuser : public QObject
{
    Q_OBJECT
public:
    explicit ConnectionRefuser(QObject *parent);

    /// Begins to record the segments that are sent to the addresses of @p drivers.
    void watch(const AddressesByDriver &drivers);
    /// Refuses new connections to @p ports as soon as the watched addresses @p held are removed.
    void refuse(const HeldAddresses &held, const std::set<std::uint16_t> &ports);
    /// Handles the packets that are waiting. A long job must call this now and then.
    void readPackets();
    /// Resets @p remaining, and begins the last seconds. Call it after the removal of @p held.
    void finish(const HeldAddresses &held, const std::vector<TcpSocket> &remaining);

private:
    struct Listener
    {
        Descriptor socket;
        std::unique_ptr<QSocketNotifier> notifier;
    };
    struct Watched
    {
        SharedAddresses held;
        std::set<std::uint16_t> refusedPorts = {};
        QDeadlineTimer refusalDeadline{QDeadlineTimer::Forever};
    };
    /// The last segment of a client, and the way back to it.
    struct Received
    {
        std::uint32_t acknowledgement = 0;
        int socket = -1;
        sockaddr_ll sender{};
    };

    void listen(bool isV6);
    void handle(const TcpSegment &segment, const Received &received, const Watched &watched);
    static void reply(const TcpSegment &segment, const Received &to);

    std::map<IpAddress, Watched> m_watched;
    std::map<bool, Listener> m_listeners; ///< By IpAddress::isV6().
    std::map<TcpConnection, Received> m_recorded;
    std::set<TcpConnection> m_remaining;
    QTimer m_closeTimer;
};

} // namespace clustd::drivers
