#pragma once

#include "drivers/systemd/systemd_bus.h"

#include <QString>
#include <QStringList>

#include <functional>

/// These functions make systemd stop clustd before the units that clustd manages. At shutdown,
/// systemd otherwise stops all units in parallel, while clustd is still handing over to a new
/// master. While a managed unit runs, clustd keeps an empty slice that is ordered to stop after
/// clustd and before the unit. clustd removes the slice before it stops the unit itself, because
/// that stop would otherwise wait for clustd. Pacemaker uses a drop-in with Before= instead, which
/// costs a daemon-reload at each start and stop.
namespace clustd::drivers {

/// Builds the command that creates an empty slice, which makes systemd stop clustd before the given
/// units. The callback receives the command. It is called only if clustd runs as a systemd service.
void findShutdownOrder(SystemdBus &bus, const QString &slice, const QStringList &units,
    const std::function<void(const QStringList &)> &then);

/// Removes the slice that orders the shutdown (see findShutdownOrder()), if the slice exists.
void releaseShutdownOrder(SystemdBus &bus, const QString &slice);

} // namespace clustd::drivers
