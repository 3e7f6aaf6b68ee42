#pragma once

#include "drivers/contract/driver_config.h"
#include "yaml/key_report.h"

#include <span>

namespace clustd::drivers {

/// The parts of a configuration that a driver's keys may conflict with.
struct Combination
{
    std::span<const DriverConfig> drivers;
    bool usesEtcd = false;
    /// The file is about to be applied. One that is already in use may exceed a newer limit.
    bool isProposed = false;
};

/// An optional second base class of a DriverType that has keys which exclude other drivers, or an
/// election through etcd. Thread: any.
class ChecksCombination
{
public:
    virtual ~ChecksCombination() = default;

    /// @param report takes the keys of @p driver
    virtual void checkCombination(const DriverConfig &driver, const Combination &combination,
        const yaml::KeyReport &report) const = 0;
};

} // namespace clustd::drivers
