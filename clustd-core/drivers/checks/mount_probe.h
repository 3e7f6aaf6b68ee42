#pragma once

#include "drivers/checks/service_probe.h"

#include <QString>

#include <functional>

namespace clustd::drivers {

struct MountState
{
    bool isSlow = false;
    QString error; ///< Why the mount is disconnected; empty if it works or is only slow.
};

/// Calls statfs(2) on @p path, which network file systems pass on to their server. The call runs in
/// a child process, because a thread that waits for FUSE would make the runner unkillable.
///
/// A path that clustd's unit hides or forbids counts as working.
/// @param driver the name of the driver that asks
void probeMount(ServiceProbe &probe, const QString &driver, const QString &path, Duration timeout,
    std::function<void(const MountState &)> then);

/// Succeeds if @p path exists. This too runs in a child, because the path may be on a hung mount.
void probeFile(ServiceProbe &probe, const QString &path, Duration timeout,
    std::function<void(const Outcome &)> then);

} // namespace clustd::drivers
