#pragma once

#include "drivers/vip/clients/tcp_segment.h"
#include "util/descriptor.h"

#include <map>

namespace clustd::drivers {

/// Sends TCP segments through this machine's routes and firewall. The machine must have the
/// server's address. Thread: the ClientWorker's. Errors: ignored, like a lost packet.
class SegmentSender
{
public:
    void sendToClient(const TcpSegment &segment, int interface);
    /// Delivers @p segment to this machine's end of the connection, as if the client had sent it.
    void sendToService(TcpSegment segment, int interface);

private:
    void send(const IpAddress &server, const TcpSegment &segment, int interface);

    std::map<IpAddress, Descriptor> m_sockets; ///< By virtual IP.
};

} // namespace clustd::drivers
