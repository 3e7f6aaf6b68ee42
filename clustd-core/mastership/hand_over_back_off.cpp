#include "mastership/hand_over_back_off.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::mastership {

using election::mutated;
using election::Mutation;
using election::Phase;
using election::Successor;

void HandOverBackOff::update(
    const election::Situation &situation, bool isServiceFailing, Instant now)
{
    if (m_workingSince != kNever && now - m_workingSince >= kResetAfter)
        m_delays.clear();
    const bool isWorking = situation.phase == Phase::Active && !isServiceFailing;
    m_workingSince = isWorking ? std::min(m_workingSince, now) : kNever;
    // The other delays stay, or two failing masters would take turns for a third machine's sake.
    std::erase_if(m_delays,
        [&situation](const auto &entry) { return entry.first.first == situation.master; });
}

void HandOverBackOff::updateVoters(const std::vector<Successor> &successors, Instant now)
{
    if (mutated(Mutation::ReturnedVoterIgnored))
        return;
    for (const Successor &successor : successors) {
        const auto entry = m_delays.find(keyOf(successor));
        if (entry == m_delays.end())
            continue;
        Delay &delay = entry->second;
        for (const NodeId &voter : delay.missingVoters) {
            if (std::ranges::count(successor.missingVoters, voter) > 0)
                continue;
            delay.endsAt = std::min(delay.endsAt, now);
            // A flapping voter would otherwise use up the database's history (D11).
            if (delay.returnedVoters.insert(voter).second)
                delay.length = {};
        }
    }
}

void HandOverBackOff::recordHandOver(const std::vector<Successor> &successors, Instant now)
{
    if (mutated(Mutation::HandOversNeverBackOff))
        return;
    for (const Successor &successor : due(successors, now)) {
        Delay &delay = m_delays[keyOf(successor)];
        delay.length = std::max<Duration>(2 * delay.length, kDelayMin);
        delay.endsAt = now + delay.length;
        delay.missingVoters = successor.missingVoters;
    }
}

std::vector<Successor> HandOverBackOff::due(std::vector<Successor> successors, Instant now) const
{
    std::erase_if(successors, [&](const Successor &successor) {
        const auto delay = m_delays.find(keyOf(successor));
        return delay != m_delays.end() && now < delay->second.endsAt;
    });
    return successors;
}

HandOverBackOff::Key HandOverBackOff::keyOf(const Successor &successor)
{
    return {successor.id, successor.isReplicating && !mutated(Mutation::RepairedReplicaWaits)};
}

} // namespace clustd::mastership
