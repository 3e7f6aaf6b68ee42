#include "election/last_machine.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

bool isLastMachine(const View &view, const NodeId &self, bool isListedAlone)
{
    if (mutated(Mutation::LastByFile))
        return isListedAlone;
    // A change of the voter set may be in progress even with one member, for example while the
    // cluster number is being committed. So check the old set too.
    const auto isOnlySelf = [&self](const SharedVoterSet &set) {
        return set && set->size() == 1 && set->contains(self);
    };
    return isOnlySelf(view.set) && (!view.oldSet || isOnlySelf(view.oldSet))
        && (!view.master || view.master->machine == self)
        && std::ranges::count(view.learners, self) == 0;
}

} // namespace clustd::election
