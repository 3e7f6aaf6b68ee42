#pragma once

#include "drivers/contract/driver_config.h"
#include "serving/control_backend.h"

#include <QObject>

#include <vector>

namespace clustd::node {

/// Handles the request `probe_ports`: connects once to the TCP `ports` of the virtual IPs, as a
/// client would. The targets come only from this machine's configuration, never from the request.
///
/// Thread: the cluster thread.
class PortProbe
{
public:
    /// Replies with {`configured`, `open`, `closed`} within two seconds. Errors: `busy`.
    void handleRequest(
        const std::vector<drivers::DriverConfig> &configured, const serving::Reply &reply);

private:
    QObject
        m_requests; ///< The parent of one timer for each running request, which owns its sockets.
};

} // namespace clustd::node
