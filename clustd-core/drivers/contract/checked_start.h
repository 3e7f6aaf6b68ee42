#pragma once

namespace clustd::drivers {

/// An additional interface of a Driver whose start waits for the service's check.
class CheckedStart
{
public:
    virtual ~CheckedStart() = default;

    /// Called directly after a failed start. If the service runs and only its check has not passed
    /// in time, the driver supervises it as after a successful start, and returns true (R4).
    [[nodiscard]] virtual bool keepRunningAfterFailedStart() = 0;
};

} // namespace clustd::drivers
