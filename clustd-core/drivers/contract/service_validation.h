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

    /// Returns an error for each value with which the service would not start. Error::where is the
    /// key's path below the driver. The list is empty if the program is not installed.
    [[nodiscard]] virtual QList<Error> findRejectedValues(const DriverConfig &driver) const = 0;
    /// Returns why the service of @p running would not start again as @p reloaded. Returns
    /// std::nullopt if it would, or if it is down anyway.
    [[nodiscard]] virtual std::optional<Error> findRestartObstacle(
        const DriverConfig &running, const DriverConfig &reloaded) const = 0;
};

} // namespace clustd::drivers
