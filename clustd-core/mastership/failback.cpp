#include "mastership/failback.h"

#include "election/mutation.h"

#include <utility>

namespace clustd::mastership {

using election::mutated;
using election::Mutation;

std::optional<NodeId> Failback::due(const std::vector<election::Successor> &successors,
    std::int64_t ownPriority, Duration after, Instant now)
{
    std::map<NodeId, Instant> since;
    const election::Successor *best = nullptr;
    for (const election::Successor &successor : successors) {
        const bool isTrusted
            = successor.isSuitable() && !successor.isDoubted && !successor.wasUnhealthyLately;
        if (!isTrusted && !mutated(Mutation::FailbackToUnhealthy))
            continue;
        const auto known = m_since.find(successor.id);
        const Instant from = known != m_since.end() ? known->second : now;
        since.emplace(successor.id, from);
        const bool hasWaited = now - from >= after || mutated(Mutation::FailbackAtOnce);
        if (hasWaited && successor.priority > (best ? best->priority : ownPriority))
            best = &successor;
    }
    m_since = std::move(since);
    if (!best)
        return std::nullopt;
    m_since.clear();
    return best->id;
}

} // namespace clustd::mastership
