#include "election/transition.h"

#include "election/mutation.h"
#include "election/quorum.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

Transition::Transition(
    const std::optional<DurableState> &stored, const std::string &elector, NodeId self)
    : m_here{std::move(self)}
{
    if (!stored || stored->commitment.elector == elector || mutated(Mutation::NoTransition))
        return;
    m_former = stored->commitment.elector;
    m_machines = stored->commitment.others;
    if (m_former == kByVotes && stored->set) {
        m_voters = stored->set;
        for (const Member &member : m_voters->members())
            m_machines.push_back(member.id);
    }
    consider();
}

bool Transition::isHere(const NodeId &id) const
{
    return std::find(m_here.begin(), m_here.end(), id) != m_here.end()
        || std::find(m_givenUp.begin(), m_givenUp.end(), id) != m_givenUp.end();
}

void Transition::noteHere(const NodeId &id)
{
    if (isOver() || isHere(id))
        return;
    m_here.push_back(id);
    consider();
}

void Transition::noteGone(const NodeId &id)
{
    std::erase(m_here, id);
}

void Transition::giveUp(const std::vector<NodeId> &gone)
{
    m_givenUp.insert(m_givenUp.end(), gone.begin(), gone.end());
    consider();
}

void Transition::consider()
{
    const auto isHere = [this](const NodeId &id) { return this->isHere(id); };
    const bool areThere = m_voters ? isMajority(*m_voters, isHere)
                                   : std::all_of(m_machines.begin(), m_machines.end(), isHere);
    if (areThere)
        end();
}

std::vector<NodeId> Transition::waitingFor() const
{
    std::vector<NodeId> missing;
    if (!isOver()) {
        std::copy_if(m_machines.begin(), m_machines.end(), std::back_inserter(missing),
            [this](const NodeId &id) { return !isHere(id); });
    }
    return missing;
}

std::string Transition::text() const
{
    std::string missing;
    for (const NodeId &id : waitingFor())
        missing += (missing.empty() ? "" : ", ") + id.value();
    return "masters are elected in another way here than before, and " + missing
        + " may still hold the role by the former one";
}

} // namespace clustd::election
