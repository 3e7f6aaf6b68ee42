#pragma once

namespace clustd::drivers {

/// An optional second base class of a Driver that needs to know the state of the other drivers.
/// Thread: the chain's.
class ServiceObserver
{
public:
    virtual ~ServiceObserver() = default;

    /// @p isRunning is true while every driver that the master needs has started and passes its
    /// check, and no other one is starting. The same value may be reported repeatedly.
    virtual void setServiceRunning(bool isRunning) = 0;
};

} // namespace clustd::drivers
