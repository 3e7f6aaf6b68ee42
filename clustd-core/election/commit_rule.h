#pragma once

#include "util/strong_id.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace clustd::election {

/// Specifies which replicas must acknowledge a write before it commits, and how many of them. The
/// rule applies while this machine is master and replication is synchronous (D3, J1).
struct CommitRule
{
    /// The machines whose acknowledgements count towards `requiredAckCount`. The master may be
    /// listed too, but only replicas send acknowledgements.
    std::vector<NodeId> acknowledgingMachines;
    std::uint32_t requiredAckCount
        = 0; ///< The number of replicas that must have a write. 0: asynchronous.

    friend bool operator==(const CommitRule &, const CommitRule &) = default;
};

/// A shared, immutable commit rule. A new object is allocated only when the rule changes, so
/// comparing pointers detects a change. The pointer is null while replication is asynchronous.
using SharedCommitRule = std::shared_ptr<const CommitRule>;

} // namespace clustd::election
