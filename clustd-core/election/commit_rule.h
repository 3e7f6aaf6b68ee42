#pragma once

#include "util/strong_id.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace clustd::election {

/// The replicas that a commit waits for while this machine is master (synchronous replication: D3,
/// J1).
struct CommitRule
{
    /// The machines whose acknowledgements count. The list may include the master.
    std::vector<NodeId> members;
    std::uint32_t acks = 0; ///< The number of replicas that must have a write. 0: asynchronous.

    friend bool operator==(const CommitRule &, const CommitRule &) = default;
};

/// The pointer changes only when the rule does. It is null while replication is asynchronous.
using SharedCommitRule = std::shared_ptr<const CommitRule>;

} // namespace clustd::election
