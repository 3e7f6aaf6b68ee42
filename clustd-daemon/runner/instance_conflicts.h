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
    /// Instances whose configuration file name sorts before this instance's. If one of them
    /// conflicts with this instance, this instance delays its start to let the other start first.
    /// The same instance then wins the conflict on every machine.
    Earlier,
    Running ///< Instances that are running now.
};
/// Returns the first harmful conflict with the instances that @p against selects. A conflict is
/// harmful if the two instances would undo each other's work, and so must not both run.
/// @param previous a configuration whose conflicts are ignored
[[nodiscard]] std::optional<yaml::Finding> harmfulConflict(
    const config::Loaded &loaded, Against against, const config::Loaded *previous = nullptr);

} // namespace clustd::daemon
