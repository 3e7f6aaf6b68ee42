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

    /// Returns a safe copy of the topology that the daemon reported. If the master's host is not in
    /// the configuration, the copy has no master, so that the database does not replicate from it.
    /// @return nothing if the topology has an invalid machine name or too many machines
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
