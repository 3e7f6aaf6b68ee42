// Starts the regular dials and the fast redials, within the limits of dial_slots.h.

#include "mesh/mesh_private.h"

#include <algorithm>
#include <chrono>

namespace clustd::mesh {

void Mesh::setMaster(const NodeId &master)
{
    d->lastMaster = master;
}

void Mesh::Private::scheduleDials()
{
    dialTimer.start(0);
}

bool Mesh::Private::isPaced(const MachineAddress &entry) const
{
    if (std::ssize(targets) <= kUnpacedPeersMax || lastMaster == NodeId{}
        || lastMaster == config.self.machine || entry.id == lastMaster || !entry.id
        || !machines.contains(*entry.id))
        return false;
    const auto votes
        = [](election::MachineRole role) { return role != election::MachineRole::Standby; };
    return !votes(config.role) || !votes(entry.role)
        || std::ranges::count_if(config.machines, votes, &MachineAddress::role) > kUnpacedPeersMax;
}

DialState Mesh::Private::dialStateOf(
    const Target &target, const MachineAddress &entry, Instant now) const
{
    DialState state;
    state.dialledAt = target.dialledAt;
    state.isPaced = isPaced(entry);
    if (entry.id == lastMaster)
        state.rank = DialState::Rank::Master;
    else if (entry.role == election::MachineRole::Standby)
        state.rank = DialState::Rank::Standby;

    // A fast redial has no back-off, so it keeps its slot even if it fails at once.
    if (target.isRedialing())
        state.progress = DialState::Progress::Unanswered;
    const auto include = [&state](const link::Link *attempt) {
        if (attempt != nullptr && attempt->isOpening())
            state.progress = std::max(state.progress,
                attempt->isUnanswered() ? DialState::Progress::Unanswered
                                        : DialState::Progress::Accepted);
    };
    include(target.dialer->link());
    for (const Target::Attempt &attempt : target.attempts)
        include(attempt.link);

    // A second handshake helps if the first has lost a packet, but harms if the peer is busy. The
    // peer may have to serve every other machine first. A lease cannot wait that long.
    Duration patience = (std::ssize(targets) - 1) * kDialSlotTime;
    if (state.rank == DialState::Rank::Master
        || (state.rank == DialState::Rank::Voter && lastMaster == config.self.machine))
        patience = std::min(patience, 2 * config.heartbeat);
    const bool awaitsHandshake
        = state.progress == DialState::Progress::Accepted && now < target.dialledAt + patience;
    state.isDue = !awaitsHandshake && (target.dialer->isDue() || target.isRedialDue(now));
    return state;
}

void Mesh::Private::startDueDials()
{
    const Instant now = clock.now();
    const std::vector<MachineAddress> &entries = roster.roster().machines;
    std::vector<DialState> states;
    states.reserve(targets.size());
    for (std::size_t i = 0; i < targets.size(); ++i) {
        updateRedialing(*targets[i], entries[i], now);
        states.push_back(dialStateOf(*targets[i], entries[i], now));
    }
    for (const std::size_t i : selectDials(states, now)) {
        Target &target = *targets[i];
        target.dialledAt = now;
        // A regular dial replaces a fast one, unless it depends on a name server.
        if (target.dialer->isDue() && !QHostAddress(target.uri.host()).isNull())
            target.redialAt = std::max(target.redialAt, now + kDialSlotTime);
        target.dialer->dial();
        if (target.isRedialDue(now))
            redial(target, machines.at(*entries[i].id), now);
    }

    bool isAnyWaiting = false;
    Instant wakeAt = now + kDialSlotTime;
    for (const auto &target : targets) {
        isAnyWaiting = isAnyWaiting || target->isRedialing() || target->dialer->isDue();
        if (const Instant slotEnd = target->dialledAt + kDialSlotTime; slotEnd > now)
            wakeAt = std::min(wakeAt, slotEnd);
    }
    if (isAnyWaiting)
        dialTimer.start(std::chrono::ceil<std::chrono::milliseconds>(wakeAt - now));
}

} // namespace clustd::mesh
