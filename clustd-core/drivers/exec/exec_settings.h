#pragma once

#include "drivers/checks/service_check.h"
#include "drivers/contract/interface_address.h"
#include "drivers/processes/account.h"

#include <optional>
#include <vector>

namespace clustd::drivers {

/// The keys of `type: exec`.
struct ExecSettings
{
    Command start; ///< With stop, or instead of both: run
    Command stop;
    Command run; ///< A long-running process that clustd supervises; then start and stop are empty
    // A service that replicates its data: it runs on every machine
    Command promote; ///< On the master, once it runs
    Command demote; ///< Elsewhere, and again for each new master
    Command position; ///< Prints how far the data reach
    ServiceCheck check; ///< Empty: not checked (a `run` process is healthy while it lives)
    std::vector<InterfaceAddress> fenceAddresses; ///< What `start` adds and nothing may keep
    Environment env;
    std::optional<Account> account; ///< `user` and `group`; nothing: the daemon's
    /// The signal that asks a `run` program, and none of its children, to end. 0: SIGTERM to all.
    int stopSignal = 0;
    /// `run` without `check` and `restarts`: a program that ends with 0 has done its work.
    bool mayBeJob = false;

    friend bool operator==(const ExecSettings &, const ExecSettings &) = default;
};

} // namespace clustd::drivers
