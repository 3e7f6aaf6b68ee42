#pragma once

#include "config/config.h"
#include "drivers/contract/replication.h"

#include <QStringList>

#include <optional>

namespace clustd::runner {

/// The machines in the configuration, against which the runner validates the topology that the
/// daemon reports. A compromised daemon must not be able to choose the host from which a database
/// is copied. Thread: any single thread.
class KnownMachines
{
public:
    void load(const config::Config &config);

    /// Returns @p reported, with the master removed if the configuration does not list its host, so
    /// that no data are copied from it. Returns nothing if a correct daemon cannot have sent it.
    [[nodiscard]] std::optional<drivers::Topology> confirm(drivers::Topology reported) const;

private:
    QString m_self;
    QString m_ownHost;
    QStringList m_hosts; ///< The host addresses of the other machines.
    /// The largest number of machines that any loaded configuration has listed. After a departure,
    /// the daemon may report that many until it has reloaded too.
    qsizetype m_countMax = 1;
};

} // namespace clustd::runner
