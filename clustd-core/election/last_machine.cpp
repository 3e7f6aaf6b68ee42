#include "election/last_machine.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {
namespace {

bool hasOnlyMember(const SharedVoterSet &set, const NodeId &machine)
{
    return set && set->size() == 1 && set->contains(machine);
}

/// Every master needs the vote of the only voter, so that voter's latest vote names the latest
/// master. No master is elected in the term that `clustd init` stores.
bool hasElectedNoOtherMachine(
    Term term, const std::optional<NodeIncarnation> &votedFor, const NodeId &self)
{
    if (mutated(Mutation::LeaveWithoutDaemon))
        return true;
    return votedFor ? votedFor->machine == self : term <= firstState(self).term;
}

} // namespace

bool isLastMachineInCluster(const View &view, const NodeId &self, bool isListedAlone)
{
    if (mutated(Mutation::LastByFile))
        return isListedAlone;
    // This machine must be the only voter. During a change of the voter set, that must hold for
    // both the old and the new set.
    return hasOnlyMember(view.set, self) && (!view.oldSet || hasOnlyMember(view.oldSet, self))
        && (view.master ? view.master->machine == self
                        : hasElectedNoOtherMachine(view.term, view.votedFor, self))
        && std::ranges::count(view.learners, self) == 0;
}

bool isLastMachineByStoredState(const DurableState &state, const NodeId &self)
{
    return hasOnlyMember(state.set, self) && !state.commitment.isLearner
        && hasElectedNoOtherMachine(state.term, state.votedFor, self);
}

bool isRemovalConfirmedBy(const NodeId &rejecting, const View &view, const NodeId &self)
{
    return view.master && view.master->machine == rejecting && view.set
        && !view.set->contains(self);
}

} // namespace clustd::election
