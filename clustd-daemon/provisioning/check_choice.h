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

    [[nodiscard]] static PortProbes createNetworkProbes();
};

struct HealthCheckChoice
{
    /// The URL of the chosen health check. Empty if no port is suitable.
    QUrl url;
    /// A message that tells the user which health check was chosen, or why none was.
    QString explanation;
};

/// Chooses a health check among the ports on which a service listens.
/// @param mayUseHttp Pass false if the service's web pages may depend on something that clustd
/// starts later. Only a TCP check is considered then.
[[nodiscard]] HealthCheckChoice chooseHealthCheck(
    QList<ListeningSocket> listeners, bool mayUseHttp, const PortProbes &probes);

/// Returns whether clustd starts @p unit after all services that its web pages may depend on. Only
/// then is an HTTP health check safe: clustd waits for the check to pass before it starts the next
/// service.
[[nodiscard]] bool startsAfterItsBackends(const QString &unit, const NewCluster &cluster);

/// Chooses a health check for each running service unit and stores it in @p cluster. Returns one
/// message per service that explains the choice to the user.
[[nodiscard]] QStringList addHealthChecks(NewCluster &cluster);

} // namespace clustd::provisioning
