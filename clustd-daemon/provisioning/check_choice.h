#pragma once

#include "provisioning/listening_ports.h"
#include "provisioning/new_cluster.h"

#include <functional>

/// Chooses the health check that `clustd init` writes into the configuration for a systemd unit.
/// The check uses a loopback address, so that it is valid on every machine. A check is chosen only
/// after it has passed once. Thread: main; blocks.
namespace clustd::provisioning {

/// The functions that probe a service's ports in order to choose a health check.
struct PortProbes
{
    enum class ConnectResult { Refused, SendsBanner, WaitsForRequest };
    /// Connects without sending anything, and returns the server's reaction.
    std::function<ConnectResult(const QUrl &address)> tryConnect;
    /// Runs the health check once, in the same way as the driver will. Returns whether it passed.
    std::function<bool(const QUrl &check)> passesHealthCheck;

    [[nodiscard]] static PortProbes createRealProbes();
};

struct HealthCheckChoice
{
    /// The URL of the chosen health check. Empty if no port is suitable.
    QUrl url;
    /// A message that tells the user which health check was chosen, or why none was.
    QString explanation;
};

/// Chooses a health check among the ports on which a service listens.
/// @param mayUseHttp If false, only a TCP check is considered. Pass false if the service may need a
/// backend that starts later, such as a database: an HTTP check would fail until that backend runs.
[[nodiscard]] HealthCheckChoice chooseHealthCheck(
    QList<ListeningSocket> listeners, bool mayUseHttp, const PortProbes &probes);

/// Returns whether @p unit starts after every service that could be its backend. If not, an HTTP
/// health check could deadlock the start: the check needs the backend, but clustd starts the
/// backend only after the check has passed.
[[nodiscard]] bool startsAfterItsDependencies(const QString &unit, const NewCluster &cluster);

/// Chooses a health check for each running service unit and stores it in @p cluster. Returns one
/// message per service that explains the choice to the user.
[[nodiscard]] QStringList addHealthChecks(NewCluster &cluster);

} // namespace clustd::provisioning
