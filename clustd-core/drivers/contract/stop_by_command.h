#pragma once

#include "drivers/contract/driver.h"

namespace clustd::drivers {

/// Who runs the command without which a service has not stopped.
enum class StopCommandOwner {
    Nobody, ///< A kill ends the service.
    Runner, ///< The command dies with the runner.
    ServiceManager
};

/// G18: an additional interface of a Driver whose service a kill may not end. For such a service,
/// Driver::fence() is given the time until the deadline, and Driver::killNow() spares the command.
class StopByCommand
{
public:
    virtual ~StopByCommand() = default;
    [[nodiscard]] virtual StopCommandOwner stopCommandOwner() const = 0;
};

[[nodiscard]] inline StopCommandOwner stopCommandOwnerOf(const Driver &driver)
{
    const auto *stop = dynamic_cast<const StopByCommand *>(&driver);
    return stop ? stop->stopCommandOwner() : StopCommandOwner::Nobody;
}

} // namespace clustd::drivers
