#pragma once

#include "config/resource_conflicts.h"

namespace clustd::daemon {

/// Compares the configuration with those of the other clustd instances on this machine
/// (config::Instance). Returns a warning for each resource, such as a port, that another instance
/// also uses. Also warns about each name in `cluster.avoid` that is not an instance on this
/// machine.
[[nodiscard]] QList<yaml::Finding> conflictsWithOtherInstances(const config::Loaded &loaded);

/// Selects the other instances to compare with.
enum class Against {
    All,
    /// The instances whose configuration file names sort before this one's. If conflicting
    /// instances start at the same time, the one whose name sorts first gets to run.
    Earlier,
    Running ///< Instances that are running now.
};
/// Returns the first resource conflict with other clustd instances that is too serious for a mere
/// warning. This instance may start only if it has no such conflict with a running instance.
[[nodiscard]] std::optional<yaml::Finding> harmfulConflict(
    const config::Loaded &loaded, Against against);

} // namespace clustd::daemon
