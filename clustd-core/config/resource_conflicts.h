#pragma once

#include "config/config_loader.h"

/// Detects exclusive resources that several configuration files on one machine claim.
namespace clustd::config {

/// A resource, such as a port or a directory, that two configuration files both claim.
struct ResourceConflict
{
    yaml::Finding finding; ///< The warning, located in the first of the two files.
    /// True if two instances would undo each other's work on the resource, so the second must not
    /// start. False if the operating system grants the resource to only one of them, as with a
    /// port.
    bool isHarmful = false;
};

/// Returns the exclusive resources, such as ports and directories, that both configurations claim.
[[nodiscard]] QList<ResourceConflict> findResourceConflicts(
    const Loaded &loaded, const Config &other);

} // namespace clustd::config
