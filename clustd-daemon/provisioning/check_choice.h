#pragma once

#include "provisioning/listening_ports.h"
#include "provisioning/new_cluster.h"

#include <functional>

/// Chooses the `check` that `init` writes for a unit. A check names a loopback address, so that it
/// means the same on every machine, and it has just succeeded. Thread: main; blocks.
namespace clustd::provisioning {

/// The connections that are made to choose a check.
struct PortProbes
{
    enum class Reaction { Refuses, Greets, Waits };
    /// Connects without sending anything, and returns the server's reaction.
    std::function<Reaction(const QUrl &address)> connect;
    /// Runs @p check once, as the driver will.
    std::function<bool(const QUrl &check)> passes;

    [[nodiscard]] static PortProbes real();
};

struct CheckChoice
{
    QUrl check; ///< Empty if no port is suitable
    QString text; ///< Explains the choice to the user, or why there is none
};

/// @param mayUseHttp false if the pages may depend on something that clustd starts later
[[nodiscard]] CheckChoice chooseCheck(
    QList<Listener> listeners, bool mayUseHttp, const PortProbes &probes);

/// Whether everything that the pages of @p unit may depend on is running when clustd starts the
/// unit. The start waits for the health check, so a page that needs a later driver would block it.
[[nodiscard]] bool startsAfterItsBackends(const QString &unit, const NewCluster &cluster);

/// Fills in the checks of @p cluster from its running units. Returns a note for each service.
[[nodiscard]] QStringList addHealthChecks(NewCluster &cluster);

} // namespace clustd::provisioning
