#pragma once

#include "drivers/vip/listening_sockets.h"
#include "node/state/port_row.h"
#include "util/socket_table.h"

#include <map>
#include <set>
#include <utility>

namespace clustd::node {

/// Observes sockets on this machine and on others. Tests replace its functions.
///
/// Thread: one worker at a time. The calls block, but return early once the thread has been told
/// to quit and to interrupt its work.
class PortObserver
{
public:
    using Endpoint = std::pair<QString, quint16>; ///< A host name or address, and a TCP port.

    virtual ~PortObserver() = default;

    [[nodiscard]] virtual std::vector<drivers::ListeningSocket> sockets(bool isUdp);
    [[nodiscard]] virtual EphemeralPorts ephemeralPorts();
    /// Returns the components of a cgroup's path, such as "system.slice" and "nginx.service".
    [[nodiscard]] virtual QStringList cgroupPath(quint64 id);
    /// Returns the units that systemd stops when it starts @p unit.
    [[nodiscard]] virtual QStringList conflictingUnits(const QString &unit);
    /// Returns the @p endpoints that accept connections. The handshakes are not completed, so that
    /// the services neither log nor count them.
    [[nodiscard]] virtual std::set<Endpoint> reachable(const std::set<Endpoint> &endpoints);
    /// Completes a TLS handshake. @p serverName is sent for SNI, unless it is empty.
    [[nodiscard]] virtual std::optional<CertificateRow> certificate(
        const Endpoint &endpoint, const QString &serverName);

private:
    std::map<quint64, QStringList> m_cgroupPaths;
};

} // namespace clustd::node
