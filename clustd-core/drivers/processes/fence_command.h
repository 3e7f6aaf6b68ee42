#pragma once

#include "drivers/contract/driver_type.h"
#include "drivers/processes/account.h"
#include "drivers/processes/command.h"

#include <optional>
#include <string>
#include <vector>

/// What the guard's plan holds of a driver that runs processes. Thread: any.
namespace clustd::drivers {

/// Adds the driver's cgroup to the plan, where it can have one. False if it does not fit.
[[nodiscard]] bool addCgroup(
    guard::FencePlan &plan, const DriverConfig &driver, const ProcessScope &scope);

/// G17: returns the environment that makes the guard kill the users of the driver's mount during
/// its fence command. It is empty if the driver mounts nothing.
[[nodiscard]] std::vector<std::string> mountToFree(const DriverConfig &driver);

/// A command that stops it, with CLUSTD_ACTION=fence. How long it may take the guard says itself.
/// Another user's runs through setpriv(1), since the guard only executes. False if it does not fit.
[[nodiscard]] bool addFenceCommand(guard::FencePlan &plan, const DriverConfig &driver,
    const Command &stop, const Environment &env, const std::optional<Account> &account,
    const ProcessScope &scope, const Activation &activation, bool isRequired = true);

} // namespace clustd::drivers
