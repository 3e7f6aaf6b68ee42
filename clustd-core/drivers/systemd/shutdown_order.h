#pragma once

#include "drivers/systemd/systemd_bus.h"

#include <QString>
#include <QStringList>

#include <functional>

/// These functions make systemd stop clustd before the units that clustd manages. Otherwise, a
/// system shutdown would stop those units while clustd is still handing over to a new master.
///
/// The order comes from an empty transient slice, which exists while a managed unit runs. systemd
/// stops clustd first, then the slice, and then the unit. When clustd stops the unit itself, it
/// removes the slice first, because the unit's stop job would otherwise wait for clustd to exit.
///
/// Pacemaker uses a drop-in with Before= instead, which costs a daemon-reload at each start and
/// stop.
namespace clustd::drivers {

/// Builds a command that makes systemd stop clustd before @p units, by creating the slice @p slice.
/// The command is passed to @p then once systemd has reported the name of clustd's own unit.
/// If clustd does not run as a systemd service, @p then is never called.
void findShutdownOrder(SystemdBus &bus, const QString &slice, const QStringList &units,
    const std::function<void(const QStringList &)> &then);

/// Removes the slice that orders the shutdown (see findShutdownOrder()), if the slice exists.
void releaseShutdownOrder(SystemdBus &bus, const QString &slice);

/// If the host or clustd's unit is stopping, lets the stop jobs of @p units run without waiting for
/// other jobs. A unit that is ordered before clustd, as every local mount is, would wait for
/// clustd's exit, while clustd waits for that unit.
void unblockStopAtShutdown(SystemdBus &bus, const QStringList &units);

} // namespace clustd::drivers
