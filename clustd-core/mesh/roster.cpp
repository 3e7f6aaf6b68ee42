#include "mesh/roster.h"

#include "link/address.h"

#include <algorithm>
#include <utility>

namespace clustd::mesh {

using link::endpointOf;
using namespace Qt::Literals::StringLiterals;

namespace {

QString textOf(const NodeId &id)
{
    return QString::fromStdString(id.value());
}

} // namespace

QString roleText(election::MachineRole role)
{
    return QString::fromLatin1(election::kMachineRoleNames.at(std::size_t(role)));
}

void Roster::configure(NodeId self, std::vector<MachineAddress> machines)
{
    m_self = std::move(self);
    m_machines = std::move(machines);
    m_endpoints.clear();
    m_endpoints.reserve(std::ssize(m_machines));
    for (const MachineAddress &machine : m_machines)
        m_endpoints.push_back(endpointOf(machine.uri));
    const auto isGone = [this](const auto &entry) { return !m_endpoints.contains(entry.first); };
    std::erase_if(m_idAt, isGone);
    std::erase_if(m_claimedAt, isGone);
    derive();
}

void Roster::metAt(const QUrl &uri, const NodeId &id)
{
    m_idAt[endpointOf(uri)] = id;
    derive();
}

void Roster::heard(const NodeId &id, const wire::Ready &ready)
{
    if (ready.role)
        m_roles[id] = *ready.role;
    // One claim a machine: it may have moved.
    std::erase_if(m_claimedAt, [&](const auto &entry) { return entry.second == id; });
    if (ready.uri) {
        const QString endpoint = endpointOf(QUrl(*ready.uri));
        if (m_endpoints.contains(endpoint))
            m_claimedAt[endpoint] = id;
    }
    derive();
}

bool Roster::noteRole(const NodeId &id, const QString &role)
{
    const auto known = m_roles.find(id);
    if (known != m_roles.end() && known->second == role)
        return false;
    m_roles[id] = role;
    derive();
    return true;
}

void Roster::derive()
{
    m_problems.clear();
    m_roster = {m_machines, true};

    const auto isAlreadyKnown = [this](const NodeId &id) {
        return std::any_of(m_roster.machines.begin(), m_roster.machines.end(),
            [&](const MachineAddress &machine) { return machine.id == id; });
    };
    // What the file or a dial says comes first, for all entries; then claims fill what is left.
    for (std::size_t i = 0; i < m_machines.size(); ++i) {
        MachineAddress &machine = m_roster.machines[i];
        const auto met = m_idAt.find(m_endpoints.at(qsizetype(i)));
        if (met == m_idAt.end())
            continue;
        if (machine.id && *machine.id != met->second)
            m_problems.push_back({u"id-mismatch"_s, textOf(*machine.id),
                u"the configuration says that %1 is %2, but %3 answers there"_s.arg(
                    machine.uri.toString(), textOf(*machine.id), textOf(met->second))});
        else
            machine.id = met->second;
    }
    for (std::size_t i = 0; i < m_machines.size(); ++i) {
        MachineAddress &machine = m_roster.machines[i];
        const auto claimed = m_claimedAt.find(m_endpoints.at(qsizetype(i)));
        if (!machine.id && claimed != m_claimedAt.end() && !isAlreadyKnown(claimed->second))
            machine.id = claimed->second;
    }

    m_uriOf.clear();
    for (const MachineAddress &machine : m_roster.machines) {
        if (!machine.id) {
            m_roster.complete = false;
            continue;
        }
        const QString id = textOf(*machine.id);
        if (*machine.id == m_self)
            m_problems.push_back({u"own-id"_s, machine.uri.toString(),
                u"the machine at %1 has our own id %2"_s.arg(machine.uri.toString(), id)});
        const auto [other, isFirst] = m_uriOf.emplace(*machine.id, machine.uri);
        if (!isFirst)
            m_problems.push_back({u"duplicate-entry"_s, id,
                u"%1 and %2 are both addresses of %3"_s.arg(
                    other->second.toString(), machine.uri.toString(), id)});
        const auto role = m_roles.find(*machine.id);
        if (role != m_roles.end() && role->second != roleText(machine.role))
            m_problems.push_back({u"role-mismatch"_s, id,
                u"our configuration says that %1 is a %2, but its own says %3"_s.arg(
                    id, roleText(machine.role), role->second)});
    }
    // Of others nothing is kept: there may be any number of them.
    std::erase_if(m_roles, [&](const auto &role) { return !contains(role.first); });
    if (!m_problems.empty())
        m_roster.complete = false;
}

} // namespace clustd::mesh
