#pragma once

#include "drivers/vip/clients/tcp_segment.h"
#include "util/descriptor.h"
#include "util/interfaces.h"

#include <QDeadlineTimer>
#include <QObject>
#include <QSocketNotifier>

#include <memory>

namespace clustd::drivers {

/// Captures the TCP headers of some virtual IPs on Ethernet, and sends segments straight to a
/// client's next hop. It needs neither these addresses nor a route, and bypasses the firewall.
///
/// Thread: the ClientWorker's. Errors: ignored; nothing is captured then.
class SegmentTap : public QObject
{
    Q_OBJECT
public:
    /// The way to a client.
    struct Path
    {
        int interface = 0;
        MacAddress nextHop{};
        MacAddress own{};
    };

    using QObject::QObject;

    /// Replaces the captured addresses.
    void listen(const std::vector<IpAddress> &addresses);
    /// It blocks for about 10 ms.
    void close();
    /// Reports the packets that are waiting. A long job must call this now and then.
    void readPackets();
    /// Waits for a packet until @p deadline, and returns whether one has come.
    [[nodiscard]] bool awaitPackets(QDeadlineTimer deadline);
    void sendToClient(const TcpSegment &segment, const Path &path) const;

Q_SIGNALS:
    void captured(const clustd::drivers::TcpSegment &segment, bool isFromClient,
        const clustd::drivers::SegmentTap::Path &path);
    /// Another machine has sent ARP or ICMPv6 from @p address, as it does in an announcement.
    void claimed(const clustd::drivers::IpAddress &address, int interface);

private:
    Descriptor m_socket;
    std::unique_ptr<QSocketNotifier> m_notifier;
};

} // namespace clustd::drivers
