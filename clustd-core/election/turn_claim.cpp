#include "election/turn_claim.h"

#include "election/mutation.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

void TurnClaim::beginSurvey()
{
    if (!m_isYielding)
        m_state = State::Pending;
}

void TurnClaim::release()
{
    if (m_state != State::Granted || !mutated(Mutation::CancelledClaimStays))
        *this = {};
}

TurnClaim::Decision TurnClaim::judge(
    ClusterFacts facts, const NodeId &self, const std::vector<NodeId> &rivals, bool isExclusive)
{
    // The maintenance itself stops nothing, so clusters of one or two machines may take turns too.
    if (std::string why = obstacleToStop(facts, self, true); !why.empty())
        return {Verdict::Refused, std::move(why)};
    for (MachineFacts &machine : facts.machines) {
        if (std::ranges::contains(rivals, machine.id) && !mutated(Mutation::RivalClaimOverlooked))
            machine.findings.push_back({Impairment::Away, machine.id.value() + " is asking too"});
    }
    if (m_state == State::Pending && !(isExclusive && !rivals.empty())
        && obstacleToStop(facts, self, true).empty())
        return {Verdict::Possible, {}};
    m_isYielding = !mutated(Mutation::NoClaimYields)
        && std::ranges::any_of(rivals, [&self](const NodeId &rival) { return rival < self; });
    if (m_isYielding)
        m_state = State::None;
    return {Verdict::Undecided, "another host is asking for its turn"};
}

} // namespace clustd::election
