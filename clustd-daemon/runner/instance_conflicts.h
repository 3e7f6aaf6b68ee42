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
    /// The instances whose configuration file names sort before this one's. At startup, this
    /// instance waits briefly if it conflicts with one of them. The same instance then starts first
    /// on every machine.
    Earlier,
    Running ///< Instances that are running now.
};
/// Returns the first conflict with the selected instances that is serious enough to prevent a start
/// (config::ResourceConflict::shouldPreventStart). This instance refuses to start if it has such a
/// conflict with a running instance.
[[nodiscard]] std::optional<yaml::Finding> harmfulConflict(
    const config::Loaded &loaded, Against against);

} // namespace clustd::daemon
