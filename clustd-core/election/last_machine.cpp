#include "election/last_machine.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

bool isLastMachineInCluster(const View &view, const NodeId &self, bool isListedAlone)
{
    if (mutated(Mutation::LastByFile))
        return isListedAlone;
    // This machine must be the only voter. During a change of the voter set, that must hold for
    // both the old and the new set.
    const auto isOnlySelf = [&self](const SharedVoterSet &set) {
        return set && set->size() == 1 && set->contains(self);
    };
    return isOnlySelf(view.set) && (!view.oldSet || isOnlySelf(view.oldSet))
        && (!view.master || view.master->machine == self)
        && std::ranges::count(view.learners, self) == 0;
}

} // namespace clustd::election
