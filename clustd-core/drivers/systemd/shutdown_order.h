#pragma once

#include "drivers/systemd/systemd_bus.h"

#include <QString>
#include <QStringList>

#include <functional>

/// At shutdown, systemd stops all units in parallel unless they are ordered. It would stop a unit
/// that clustd manages while clustd is still handing over. So while such a unit runs, clustd keeps
/// an empty slice that systemd stops after clustd and before the unit. clustd removes the slice
/// before it stops the unit itself, since that stop would otherwise wait for clustd. Pacemaker
/// writes a drop-in with Before= for this purpose, which costs a daemon-reload at each start and
/// stop.
namespace clustd::drivers {

/// Passes the command that creates the ordering slice to @p then. Does not call @p then unless this
/// process runs in a systemd service.
void findShutdownOrder(SystemdBus &bus, const QString &slice, const QStringList &units,
    const std::function<void(const QStringList &)> &then);

/// Removes the ordering slice, if it exists.
void releaseShutdownOrder(SystemdBus &bus, const QString &slice);

} // namespace clustd::drivers
