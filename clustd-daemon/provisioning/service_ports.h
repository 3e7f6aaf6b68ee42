#pragma once

#include "provisioning/listening_ports.h"
#include "provisioning/new_cluster.h"
#include "util/socket_table.h"

#include <QMap>
#include <QStringList>

/// Finds out from the services' sockets whether clients can reach them at the virtual IPs, today
/// and after a failover. Thread: main.
namespace clustd::provisioning {

/// The sockets of each unit.
using ServiceSockets = QMap<QString, QList<ListeningSocket>>;

/// Sets ListeningSocket::isTemporary in the @p sockets of one unit. A doubtful port counts as
/// temporary, because it would cause a false alarm.
void markTemporarySockets(QList<ListeningSocket> &sockets, const EphemeralPorts &ephemeral);

/// Reads and marks the sockets of @p units. It may block for a second to see which UDP ports last.
[[nodiscard]] ServiceSockets readServiceSockets(const QStringList &units);

struct PortReview
{
    QList<Error> obstacles; ///< The reasons why the cluster would not serve its clients.
    QStringList warnings;
};

/// Stores the stable ports at each virtual IP in @p cluster. It does no I/O.
[[nodiscard]] PortReview addServicePorts(NewCluster &cluster, const ServiceSockets &sockets);

} // namespace clustd::provisioning
