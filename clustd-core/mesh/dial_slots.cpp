#include "mesh/dial_slots.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace clustd::mesh {
namespace {

int occupiedDialSlots(const std::vector<DialState> &machines, Instant now)
{
    int recent = 0;
    int slow = 0;
    for (const DialState &machine : machines) {
        if (machine.progress == DialState::Progress::Idle)
            continue;
        if (now < machine.dialledAt + kDialSlotTime)
            ++recent;
        else if (machine.progress == DialState::Progress::Accepted)
            ++slow;
    }
    return recent + std::min(slow, kDialSlotsSlowMax);
}

void promoteLongestWaitingStandby(std::vector<DialState> &machines, Instant now)
{
    DialState *longest = nullptr;
    for (DialState &machine : machines) {
        if (machine.rank != DialState::Rank::Standby)
            continue;
        if (now < machine.dialledAt + kStandbyTurnInterval)
            return;
        if (machine.isDue && (longest == nullptr || machine.dialledAt < longest->dialledAt))
            longest = &machine;
    }
    if (longest != nullptr)
        longest->rank = DialState::Rank::Voter;
}

} // namespace

std::vector<std::size_t> selectDials(const std::vector<DialState> &machines, Instant now)
{
    std::vector<DialState> planned = machines;
    promoteLongestWaitingStandby(planned, now);
    std::vector<std::size_t> due;
    for (std::size_t i = 0; i < machines.size(); ++i) {
        if (machines[i].isDue)
            due.push_back(i);
    }
    const auto order = [&](std::size_t i) {
        return std::tuple(planned[i].rank, machines[i].dialledAt, machines[i].rank, i);
    };
    std::sort(
        due.begin(), due.end(), [&](std::size_t a, std::size_t b) { return order(a) < order(b); });

    bool isPacedTurnTaken = std::ranges::any_of(machines, [now](const DialState &machine) {
        return machine.isPaced && now < machine.dialledAt + kPacedDialInterval;
    });
    std::vector<std::size_t> selected;
    for (const std::size_t i : due) {
        DialState &machine = planned[i];
        if (machine.isPaced && std::exchange(isPacedTurnTaken, true))
            continue;
        machine.progress = DialState::Progress::Unanswered;
        machine.dialledAt = now;
        // Standbys leave one slot for a voter that becomes due.
        const int limit = machine.rank == DialState::Rank::Standby ? kDialSlots - 1 : kDialSlots;
        if (machine.rank != DialState::Rank::Master && occupiedDialSlots(planned, now) > limit)
            break;
        selected.push_back(i);
    }
    return selected;
}

} // namespace clustd::mesh
