#include "election/transition.h"

#include "election/mutation.h"
#include "election/quorum.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

Transition::Transition(
    const std::optional<DurableState> &stored, const std::string &elector, NodeId self)
    : m_machinesOnNewElectionMethod{std::move(self)}
{
    if (!stored || stored->commitment.elector == elector || mutated(Mutation::NoTransition))
        return;
    m_previousElectionMethod = stored->commitment.elector;
    m_previousMachines = stored->commitment.others;
    if (m_previousElectionMethod == kByVotes && stored->set) {
        m_previousVoters = stored->set;
        for (const Member &member : m_previousVoters->members())
            m_previousMachines.push_back(member.id);
    }
    endIfNewElectionMethodAdopted();
}

bool Transition::usesNewElectionMethod(const NodeId &id) const
{
    return std::find(m_machinesOnNewElectionMethod.begin(), m_machinesOnNewElectionMethod.end(), id)
        != m_machinesOnNewElectionMethod.end()
        || std::find(m_machinesDeclaredGone.begin(), m_machinesDeclaredGone.end(), id)
        != m_machinesDeclaredGone.end();
}

void Transition::noteHere(const NodeId &id)
{
    if (isOver() || usesNewElectionMethod(id))
        return;
    m_machinesOnNewElectionMethod.push_back(id);
    endIfNewElectionMethodAdopted();
}

void Transition::noteGone(const NodeId &id)
{
    std::erase(m_machinesOnNewElectionMethod, id);
}

void Transition::giveUp(const std::vector<NodeId> &gone)
{
    m_machinesDeclaredGone.insert(m_machinesDeclaredGone.end(), gone.begin(), gone.end());
    endIfNewElectionMethodAdopted();
}

void Transition::endIfNewElectionMethodAdopted()
{
    const auto hasSwitched = [this](const NodeId &id) { return this->usesNewElectionMethod(id); };
    const bool haveEnoughSwitched = m_previousVoters
        ? isMajority(*m_previousVoters, hasSwitched)
        : std::all_of(m_previousMachines.begin(), m_previousMachines.end(), hasSwitched);
    if (haveEnoughSwitched)
        end();
}

std::vector<NodeId> Transition::waitingFor() const
{
    std::vector<NodeId> missing;
    if (!isOver()) {
        std::copy_if(m_previousMachines.begin(), m_previousMachines.end(),
            std::back_inserter(missing),
            [this](const NodeId &id) { return !usesNewElectionMethod(id); });
    }
    return missing;
}

std::string Transition::text() const
{
    std::string missing;
    for (const NodeId &id : waitingFor())
        missing += (missing.empty() ? "" : ", ") + id.value();
    return "the election method has changed, and " + missing
        + " may still be master under the previous method";
}

} // namespace clustd::election
