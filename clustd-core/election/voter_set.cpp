#include "election/voter_set.h"

#include "election/mutation.h"
#include "election/set_change.h"

#include <algorithm>

namespace clustd::election {

VoterSet::VoterSet(Epoch epoch, std::vector<Member> members, Identity identity, SetPolicy policy)
    : m_epoch(epoch)
    , m_members(std::move(members))
    , m_identity(identity)
    , m_policy(policy)
{
    std::sort(m_members.begin(), m_members.end(),
        [](const Member &a, const Member &b) { return a.id < b.id; });
    m_members.erase(std::unique(m_members.begin(), m_members.end(),
                        [](const Member &a, const Member &b) { return a.id == b.id; }),
        m_members.end());
}

const Member *VoterSet::find(const NodeId &id) const
{
    // Sets have at most a few dozen members; a walk beats a search tree.
    const auto it = std::find_if(m_members.begin(), m_members.end(),
        [&id](const Member &member) { return member.id == id; });
    return it == m_members.end() ? nullptr : &*it;
}

std::size_t VoterSet::copiesNeeded() const
{
    if (countElectable(m_members) == size())
        return majority();
    return size() - majority() + (mutated(Mutation::TooFewCopies) ? 0 : 1);
}

/// A commit that every electable member has is safe, however many witnesses there are. A commit
/// without a replica needs the approval of D4.
std::size_t VoterSet::copiesPerCommit(std::size_t dataMembers) const
{
    return dataMembers == size() ? majority()
                                 : std::min(copiesNeeded(), std::max<std::size_t>(dataMembers, 2));
}

bool VoterSet::barsStandbys() const
{
    return isSynchronous() && countElectable(m_members) <= copiesNeeded()
        && !mutated(Mutation::StandbyBesideWitness);
}

bool VoterSet::toleratesLearners(std::size_t learners) const
{
    return !isSynchronous()
        || learners < (mutated(Mutation::LearnersHoldAllCopies) ? majority() : copiesNeeded());
}

DurableState firstState(const NodeId &machine)
{
    return {Term{1}, std::nullopt,
        std::make_shared<const VoterSet>(Epoch{Term{1}, 1}, std::vector<Member>{{machine}})};
}

} // namespace clustd::election
