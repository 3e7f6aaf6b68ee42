#pragma once

#include "config/config_loader.h"

/// Detects conflicts between the clustd instances on one machine: resources that only one instance
/// can use, but that several configuration files claim.
namespace clustd::config {

/// A resource, such as a port or a directory, that two configuration files both claim.
struct ResourceConflict
{
    /// The warning. Its location refers to the file that is being checked, not to the other file.
    yaml::Finding warning;
    /// True if the second instance must not start, because the two instances would undo each
    /// other's work. False if a warning is enough, as with a port, which only one of them can bind.
    bool shouldPreventStart = false;
};

/// Returns the exclusive resources, such as ports and directories, that both configurations claim.
[[nodiscard]] QList<ResourceConflict> findResourceConflicts(
    const Loaded &loaded, const Config &other);

} // namespace clustd::config
