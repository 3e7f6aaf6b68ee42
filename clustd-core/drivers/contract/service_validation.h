#pragma once

#include "drivers/contract/driver_config.h"
#include "util/error.h"

#include <QList>

#include <optional>

namespace clustd::drivers {

/// An optional second base class of a DriverType with keys that only the service's own program can
/// validate. Unlike an error of DriverType::read(), a rejected value never keeps clustd from
/// starting. Thread: any that may block.
class ValidatedByService
{
public:
    virtual ~ValidatedByService() = default;

    /// Returns an error for each value with which the service would not start, or would do
    /// harm. Error::where is the
    /// key's path below the driver. The list is empty if the program is not installed.
    [[nodiscard]] virtual QList<Error> findRejectedValues(const DriverConfig &driver) const = 0;
    /// Returns why the running service would not start again after the reload. Returns
    /// std::nullopt if it would, or if it is down anyway.
    [[nodiscard]] virtual std::optional<Error> findRestartObstacle(
        const DriverConfig & /*running*/, const DriverConfig & /*reloaded*/) const
    {
        return std::nullopt;
    }
};

} // namespace clustd::drivers
