#pragma once

#include "config/resource_conflicts.h"

namespace clustd::daemon {

/// Where the configuration claims what another instance of this machine has (config::Instance), and
/// which instances it names that are not here.
[[nodiscard]] QList<yaml::Finding> conflictsWithOtherInstances(const config::Loaded &loaded);

/// Which of the others.
enum class Against {
    All,
    Earlier, ///< Those whose names come before: of several that start at once, they go first
    Running ///< Those whose clustd runs here now
};
/// The first claim that does harm beside one of them. Nothing against those that run: this one may
/// start.
[[nodiscard]] std::optional<yaml::Finding> harmfulConflict(
    const config::Loaded &loaded, Against against);

} // namespace clustd::daemon
