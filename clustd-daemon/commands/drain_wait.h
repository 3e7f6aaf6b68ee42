#pragma once

#include "commands/control_session.h"

#include <functional>

/// Lets commands wait for a drain. A wait also ends if the status cannot be read, which the
/// command's next request then reports.
namespace clustd::daemon {

/// Waits until no machine drains, or the master fails.
void awaitDrains(ControlSession &session);

using MaintenanceReply = tl::expected<QCborMap, ExitCode>;
/// Calls @p request, which sends the request `maintenance` with @p params. If that turns
/// maintenance on, the function waits before it while the machine is the new master of a drain, and
/// after it while the machine drains.
[[nodiscard]] MaintenanceReply requestMaintenanceBetweenDrains(const Arguments &arguments,
    const QCborMap &params,
    const std::function<MaintenanceReply(const Arguments &, const QCborMap &)> &request);

} // namespace clustd::daemon
