#pragma once

namespace clustd::drivers {

/// An optional second base class of a Driver that needs to know when a driver starts that also runs
/// on followers. Thread: the chain's.
class StartObserver
{
public:
    virtual ~StartObserver() = default;

    /// @p isStarting is true while any such driver is starting. The same value may be reported
    /// repeatedly.
    virtual void setOtherDriverStarting(bool isStarting) = 0;
};

} // namespace clustd::drivers
