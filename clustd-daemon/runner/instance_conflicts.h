#pragma once

#include "config/resource_conflicts.h"

namespace clustd::daemon {

/// Returns warnings for resources that both @p loaded and another instance on this machine
/// (config::Instance) claim, and for names in `cluster.avoid` that are not instances here.
[[nodiscard]] QList<yaml::Finding> conflictsWithOtherInstances(const config::Loaded &loaded);

/// Selects the other instances to compare with.
enum class Against {
    All,
    Earlier, ///< Instances whose file names sort earlier. They win if several start at once.
    Running ///< Instances that are running now.
};
/// Returns the first harmful conflict with the selected instances. This instance may start if there
/// is none with Against::Running.
[[nodiscard]] std::optional<yaml::Finding> harmfulConflict(
    const config::Loaded &loaded, Against against);

} // namespace clustd::daemon
