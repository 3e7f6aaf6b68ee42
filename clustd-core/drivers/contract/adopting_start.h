#pragma once

namespace clustd::drivers {

/// An additional interface of a Driver whose start adopts a service that is already running.
class AdoptingStart
{
public:
    virtual ~AdoptingStart() = default;

    /// Returns true if the latest start found the service, or a part of it, running or starting.
    /// The duration of that start says nothing about how long a restart takes (R1).
    [[nodiscard]] virtual bool wasFoundRunning() const = 0;
};

} // namespace clustd::drivers
