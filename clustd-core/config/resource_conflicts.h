#pragma once

#include "config/config_loader.h"

/// What has one owner, across the files of a machine.
namespace clustd::config {

/// One thing that two files claim.
struct Claimed
{
    yaml::Finding finding; ///< About the first file
    /// Two clustds would undo each other's work with it, so the second may not start beside the
    /// first. The rest, as a port, the system itself gives to one of them.
    bool isHarmful = false;
};

/// Where @p loaded claims what @p other has, too.
[[nodiscard]] QList<Claimed> claimedByBoth(const Loaded &loaded, const Config &other);

} // namespace clustd::config
