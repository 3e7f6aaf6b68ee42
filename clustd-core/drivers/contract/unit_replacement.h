#pragma once

#include "drivers/contract/driver_config.h"
#include "util/result.h"

namespace clustd::drivers {

/// An additional interface of a TypeProvisioning whose driver runs a service in place of that
/// service's own systemd unit.
///
/// Thread: the main thread of a command. The functions may block, and can safely be repeated.
class ReplacesSystemdUnit
{
public:
    virtual ~ReplacesSystemdUnit() = default;

    /// Called by `init` and `join` before clustd starts, while the unit may still run the service.
    /// Errors: System.
    [[nodiscard]] virtual Result<void> claimUnit(const DriverConfig &driver) const = 0;
    /// Undoes claimUnit(). Called when the machine has left, after any hand-back of the service.
    virtual void releaseUnit(const DriverConfig &driver) const = 0;
};

} // namespace clustd::drivers
