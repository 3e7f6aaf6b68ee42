#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/process_scope.h"

#include <QList>

#include <span>

namespace clustd::drivers {

/// An optional second base class of a DriverType whose prerequisites may be created by the drivers
/// that start before it. Thread: any.
class UsesEarlierDrivers
{
public:
    virtual ~UsesEarlierDrivers() = default;

    /// Returns true if the driver's work begins only later, as a timer's job does. The whole list
    /// then counts as earlier.
    [[nodiscard]] virtual bool defersWork(const DriverConfig & /*driver*/) const { return false; }
    /// Like DriverType::examine(), but what the start of @p earlier may provide is not a fault.
    [[nodiscard]] virtual QList<Finding> examineAfter(std::span<const DriverConfig> earlier,
        const DriverConfig &driver, const ProcessScope &scope) const = 0;
};

/// Runs the preflight check of @p driver, which is an entry of @p list.
[[nodiscard]] QList<Finding> examineInList(
    std::span<const DriverConfig> list, const DriverConfig &driver, const ProcessScope &scope);

} // namespace clustd::drivers
