#pragma once

#include "util/descriptor.h"
#include "util/interfaces.h"

#include <QObject>
#include <QSocketNotifier>
#include <QTimer>

#include <memory>
#include <span>
#include <vector>

namespace clustd::drivers {

/// Returns the IP packet that refuses a connection (RFC 9293, 3.10.7.1). The result is empty unless
/// @p packet is a TCP SYN to @p port of @p address, without IP options or extension headers.
[[nodiscard]] std::vector<std::uint8_t> tcpResetFor(
    std::span<const std::uint8_t> packet, const IpPrefix &address, std::uint16_t port);

/// Refuses connections to a virtual IP for a few seconds after its removal. Until the next master
/// announces the address, clients still send to this machine. The kernel would drop their SYN, and
/// TCP repeats it only after a second, which is longer than most switchovers.
///
/// It never claims the address, and leaves no state in the kernel, so it needs no fencing.
/// Thread: its owner's. Owner: QObject parent. Errors: ignored; clients then wait for that second.
class ConnectionRefuser : public QObject
{
    Q_OBJECT
public:
    explicit ConnectionRefuser(QObject *parent);

    void start(const NetworkInterface &interface, const std::vector<IpPrefix> &addresses,
        std::uint16_t port);
    void stop() { m_listeners.clear(); }

private:
    struct Listener
    {
        Descriptor socket;
        std::unique_ptr<QSocketNotifier> notifier;
    };
    void listen(bool isV6);
    void refuseNext(int socket) const;

    int m_interfaceIndex = 0;
    std::vector<IpPrefix> m_addresses;
    std::uint16_t m_port = 0;
    std::vector<Listener> m_listeners;
    QTimer m_endTimer;
};

} // namespace clustd::drivers
