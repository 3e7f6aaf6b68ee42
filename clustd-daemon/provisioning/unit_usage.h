#pragma once

#include <QStringList>

#include <vector>

#include <sys/types.h>

/// Finds the processes and the storage that a systemd unit uses on this machine. It sees only the
/// processes that this user may inspect. Thread: main; blocks.
namespace clustd::provisioning {

/// Returns the processes in the control group of a service, and none for other types of units.
[[nodiscard]] std::vector<pid_t> processesOfUnit(const QString &unit);

/// The paths to which a unit may write.
struct UnitStorage
{
    QStringList stateDirectories = {}; ///< From StateDirectory=. systemd creates them at the start.
    QStringList writablePaths = {}; ///< From ReadWritePaths=. They need not exist.
    QStringList openFiles = {}; ///< See filesOpenForWriting().
    /// /var/lib/NAME for each name of the unit, where services keep data by convention.
    QStringList namedDirectories = {};
};

[[nodiscard]] UnitStorage readUnitStorage(const QString &unit);

/// Returns the paths that a process has open for writing, apart from deleted files and its standard
/// streams. It does not access the files, so a hung mount cannot block it.
[[nodiscard]] QStringList filesOpenForWriting(pid_t pid);

} // namespace clustd::provisioning
