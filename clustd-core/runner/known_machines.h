#pragma once

#include "config/config.h"
#include "drivers/contract/replication.h"

#include <QStringList>

#include <optional>

namespace clustd::runner {

/// Checks the replication topology that the daemon reports: its master must be a machine in the
/// configuration. Without this check, a compromised daemon could make the database replicate from
/// an arbitrary host. Thread: any single thread.
class KnownMachines
{
public:
    void load(const config::Config &config);

    /// Validates a topology from the daemon and returns it. If the master's host is not in the
    /// configuration, the master is removed from the result, so that no data are copied from that
    /// host. Returns nothing if the topology is one that a correct daemon would never send.
    [[nodiscard]] std::optional<drivers::Topology> confirm(drivers::Topology reported) const;

private:
    QString m_localMachineId;
    QString m_localMachineHost;
    QStringList m_peerHosts; ///< The host addresses of the other machines.
    /// The largest number of machines that a topology may list. It does not shrink when a machine
    /// leaves, because the daemon reloads later than the runner. Until the daemon has reloaded, its
    /// topology still lists that machine.
    qsizetype m_machineCountMax = 1;
};

} // namespace clustd::runner
