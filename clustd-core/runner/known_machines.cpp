#include "runner/known_machines.h"

#include "util/words.h"

#include <algorithm>

namespace clustd::runner {

void KnownMachines::load(const config::Config &config)
{
    m_localMachineId = QString::fromStdString(config.cluster.id.value());
    m_localMachineHost = config.server.remoteAddress.host();
    m_peerHosts.clear();
    for (const config::Machine &machine : config.cluster.machines)
        m_peerHosts += machine.uri.host();
    m_machineCountMax = std::max(m_machineCountMax, m_peerHosts.size() + 1);
}

std::optional<drivers::Topology> KnownMachines::confirm(drivers::Topology reported) const
{
    const bool areNamesValid = (reported.master.isEmpty() || isName(reported.master))
        && std::all_of(reported.machines.begin(), reported.machines.end(),
            [](const QString &name) { return isName(name); });
    if (!areNamesValid || reported.machines.size() > m_machineCountMax)
        return std::nullopt;
    // Without replicated data, the name only informs commands, and no driver connects to it.
    if (reported.host.isEmpty() && reported.machines.isEmpty()) {
        drivers::Topology nameOnly;
        nameOnly.master = reported.master;
        return nameOnly;
    }
    // Check that the reported master is in the configuration. A local master must have this
    // machine's address. A remote master must have the address of a listed peer. Its id is not
    // checked, because the configuration need not list the ids of peers.
    //
    // A remote master with this machine's address is rejected, because a compromised daemon could
    // listen there and feed its own data to the database.
    const bool isKnown = reported.master == m_localMachineId ? reported.host == m_localMachineHost
                                                             : m_peerHosts.contains(reported.host);
    if (reported.host.isEmpty() || !isKnown) {
        reported.master.clear();
        reported.host.clear();
        reported.fencingToken = {};
    }
    return reported;
}

} // namespace clustd::runner
