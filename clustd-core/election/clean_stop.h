#pragma once

#include "util/strong_id.h"

namespace clustd::election {

/// What a machine with asynchronously replicated data stores when it is stopped cleanly (D13).
struct CleanStop
{
    NodeId lastMaster; ///< It may be this machine, and is empty if no master was known.
    Term term; ///< The term of that master's last heartbeat, or else this machine's term.

    friend bool operator==(const CleanStop &, const CleanStop &) = default;
};

} // namespace clustd::election
