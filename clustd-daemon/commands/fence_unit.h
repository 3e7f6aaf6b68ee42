#pragma once

#include "util/instant.h"

#include <QByteArray>

/// G12: `clustd fence` kills the processes of clustd's systemd unit. If systemd killed them, it
/// would wait for one that hangs in the kernel before it ran the command.
namespace clustd::daemon {

/// Whether this process is the ExecStopPost= command of a unit.
[[nodiscard]] bool isAfterEndOfUnit();

/// Returns the line of /proc/PID/cgroup for the service whose own command has these @p cgroups.
/// The result is empty for any other process, such as that of a login session or of a driver.
[[nodiscard]] QByteArray serviceCgroupIn(const QByteArray &cgroups);

/// Returns true if a process with these @p cgroups is in @p serviceCgroup or below it.
[[nodiscard]] bool isInServiceCgroup(const QByteArray &cgroups, const QByteArray &serviceCgroup);

/// Sends SIGKILL to the rest of the unit. It does nothing unless this process is the unit's
/// ExecStopPost= command.
/// @param exitTimeout how long to wait for the processes to exit; hung checks are not awaited
void killRestOfEndedUnit(Duration exitTimeout);

} // namespace clustd::daemon
