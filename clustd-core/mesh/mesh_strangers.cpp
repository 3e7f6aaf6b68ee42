// Machines that hold the secret, and neither the file nor the election names (S5): how many are
// linked, what is kept of them, and how a machine of the file is told from one that says it is.

#include "link/address.h"
#include "mesh/mesh_private.h"

#include <algorithm>

namespace clustd::mesh {

namespace {
constexpr std::size_t kStrangersMax = 16;
}

bool Mesh::Private::isNamed(const NodeId &machine) const
{
    return roster.contains(machine) || (isMember && isMember(machine));
}

/// Whoever holds the secret may name itself as it likes, but not without end. Machines of the file
/// whose ids are not learnt yet have a place each.
bool Mesh::Private::isRoomForStranger() const
{
    const std::vector<MachineAddress> &entries = roster.roster().machines;
    const auto unmet = std::count_if(
        entries.begin(), entries.end(), [](const MachineAddress &entry) { return !entry.id; });
    const auto strangers = std::count_if(machines.begin(), machines.end(),
        [this](const auto &machine) { return !isNamed(machine.first); });
    return std::size_t(strangers) < kStrangersMax + std::size_t(unmet);
}

void Mesh::Private::forgetStranger(const NodeId &machine)
{
    const auto known = machines.find(machine);
    if (known != machines.end() && known->second.links.empty() && known->second.waiting.empty()
        && !isNamed(machine))
        machines.erase(known);
}

/// What a machine that dialled us says of its own address makes it one of the file's, so it must
/// have come from there. Where that is not seen, going there ourselves shows who it is.
void Mesh::Private::takeClaim(const link::Link &link)
{
    const NodeId id{link.peer().name};
    wire::Ready ready = link.peerReady();
    const QUrl claimed(ready.uri.value_or(QString()));
    const bool isProven = link.side() == wire::Side::Client
        || link::plainAddress(QHostAddress(claimed.host()))
            == link::plainAddress(link.peerAddress());
    if (!isProven)
        ready.uri.reset();
    roster.heard(id, ready);
    if (isProven)
        return;
    const std::vector<MachineAddress> &entries = roster.roster().machines;
    for (std::size_t i = 0; i < targets.size(); ++i) {
        if (!entries[i].id && link::endpointOf(entries[i].uri) == link::endpointOf(claimed)) {
            targets[i]->dialer->pause();
            targets[i]->dialer->start();
        }
    }
}

} // namespace clustd::mesh
