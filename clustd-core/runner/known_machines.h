#pragma once

#include "config/config.h"
#include "drivers/contract/replication.h"

#include <QStringList>

#include <optional>

namespace clustd::runner {

/// Validates the replication topology that the daemon reports against the machines in the
/// configuration. This prevents a compromised daemon from choosing the host from which a database
/// is copied. Thread: any single thread.
class KnownMachines
{
public:
    void load(const config::Config &config);

    /// Validates a topology from the daemon and returns it. If the master's host is not in the
    /// configuration, the master is removed from the result, so that no data are copied from that
    /// host. Returns nothing if the topology is one that a correct daemon would never send.
    [[nodiscard]] std::optional<drivers::Topology> confirm(drivers::Topology reported) const;

private:
    QString m_ownMachineId;
    QString m_ownHost;
    QStringList m_peerHosts; ///< The host addresses of the other machines.
    /// The largest number of machines that any loaded configuration has listed. The maximum is kept
    /// because the daemon still reports a departed machine until it has reloaded too.
    qsizetype m_machineCountMax = 1;
};

} // namespace clustd::runner
