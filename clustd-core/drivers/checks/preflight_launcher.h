#pragma once

#include "drivers/contract/driver.h"
#include "drivers/processes/child_process.h"

namespace clustd::drivers {

inline constexpr QLatin1StringView kDaemonLog("the log of clustd");

/// An optional second base class of a DriverType whose service has another user or environment than
/// clustd. The `preflight` command must see what the service would see. Thread: any.
class PreflightLauncher
{
public:
    virtual ~PreflightLauncher() = default;

    /// Returns the process that runs the `preflight` command of @p driver.
    [[nodiscard]] virtual ChildSpec preflightSpec(const Driver &driver) const = 0;
    /// Returns where a user finds the output of a failed run.
    [[nodiscard]] virtual QString preflightLog(const Driver & /*driver*/) const
    {
        return kDaemonLog;
    }
    /// Returns true if @p failure means that the command was never run.
    [[nodiscard]] virtual bool isLaunchFailure(const Outcome & /*failure*/) const { return false; }
};

} // namespace clustd::drivers
