#include "election/last_machine.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

bool isLastMachineInCluster(const View &view, const NodeId &self, bool isListedAlone)
{
    if (mutated(Mutation::LastByFile))
        return isListedAlone;
    // Check the previous voter set as well as the current one. Even a cluster of one machine can be
    // changing its voter set, for example to record the cluster's identity.
    const auto isOnlySelf = [&self](const SharedVoterSet &set) {
        return set && set->size() == 1 && set->contains(self);
    };
    return isOnlySelf(view.set) && (!view.oldSet || isOnlySelf(view.oldSet))
        && (!view.master || view.master->machine == self)
        && std::ranges::count(view.learners, self) == 0;
}

} // namespace clustd::election
