#include "runner/known_machines.h"

#include "util/words.h"

#include <algorithm>

namespace clustd::runner {

void KnownMachines::load(const config::Config &config)
{
    m_self = QString::fromStdString(config.cluster.id.value());
    m_ownHost = config.server.remoteAddress.host();
    m_hosts.clear();
    for (const config::Machine &machine : config.cluster.machines)
        m_hosts += machine.uri.host();
    m_countMax = std::max(m_countMax, m_hosts.size() + 1);
}

std::optional<drivers::Topology> KnownMachines::confirm(drivers::Topology said) const
{
    const bool areNames = (said.master.isEmpty() || isName(said.master))
        && std::all_of(said.machines.begin(), said.machines.end(),
            [](const QString &name) { return isName(name); });
    if (!areNames || said.machines.size() > m_countMax)
        return std::nullopt;
    // The ids of others may stand in no file, so the address has to do. Behind that of this machine
    // there may be the daemon itself.
    const bool isKnown
        = said.master == m_self ? said.host == m_ownHost : m_hosts.contains(said.host);
    if (said.host.isEmpty() || !isKnown) {
        said.master.clear();
        said.host.clear();
        said.token = {};
    }
    return said;
}

} // namespace clustd::runner
