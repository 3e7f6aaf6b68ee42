#pragma once

#include "drivers/checks/service_check.h"
#include "drivers/contract/driver_config.h"
#include "drivers/processes/account.h"

#include <optional>
#include <vector>

namespace clustd::drivers {

/// The keys of `type: check`.
struct CheckSettings
{
    ServiceCheck check;
    Environment env;
    std::optional<Account> account;
    bool isRedundancy = false;
    bool runsOnWitness = false;

    friend bool operator==(const CheckSettings &, const CheckSettings &) = default;
};

/// Returns whether @p driver has `type: check`. Such a driver belongs to no driver chain.
[[nodiscard]] bool isCheckOnly(const DriverConfig &driver);
/// Returns the `type: check` drivers that a machine runs.
[[nodiscard]] std::vector<DriverConfig> checksAmong(
    std::vector<DriverConfig> drivers, bool isWitness);
[[nodiscard]] std::vector<DriverConfig> withoutChecks(std::vector<DriverConfig> drivers);

} // namespace clustd::drivers
