#include "election/last_machine.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

bool isLastMachineInCluster(const View &view, const NodeId &self, bool isListedAlone)
{
    if (mutated(Mutation::LastByFile))
        return isListedAlone;
    // This machine is the last one only if it is the only voter. While one voter set replaces
    // another, it must be the only voter in both. Even a cluster of one machine replaces its set,
    // for example to store the cluster's ID in it.
    const auto isOnlySelf = [&self](const SharedVoterSet &set) {
        return set && set->size() == 1 && set->contains(self);
    };
    return isOnlySelf(view.set) && (!view.oldSet || isOnlySelf(view.oldSet))
        && (!view.master || view.master->machine == self)
        && std::ranges::count(view.learners, self) == 0;
}

} // namespace clustd::election
