#pragma once

#include "commands/control_session.h"

#include <optional>

/// Lets commands wait for a drain. A wait also ends if the status cannot be read, which the
/// command's next request then reports.
namespace clustd::daemon {

/// Waits until no machine drains, or the master fails.
void awaitDrains(ControlSession &session);

/// Waits while @p machine, by default the connected one, is the healthy new master of a drain.
void awaitDrainsTo(ControlSession &session, const std::optional<QString> &machine);

/// Waits while @p machine drains. Returns false if it still does, for example after Ctrl-C.
[[nodiscard]] bool awaitDrainsFrom(ControlSession &session, const QString &machine);

} // namespace clustd::daemon
