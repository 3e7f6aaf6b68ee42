#pragma once

#include "config/config.h"
#include "etcd/access.h"
#include "yaml/section.h"

#include <cstddef>

namespace clustd::config {

[[nodiscard]] etcd::Access accessOf(const Etcd &etcd);

[[nodiscard]] bool canBothListen(const HttpBind &one, const HttpBind &other);

/// How many machines a cluster of this file can lose.
struct Tolerance
{
    /// Machines that vote: voters and witnesses, this one included. Where etcd decides, its
    /// members.
    std::size_t voters = 0;
    std::size_t needed = 0; ///< A majority of them
    std::size_t mayFail = 0; ///< Voters that may be gone while a master can still be elected

    friend bool operator==(const Tolerance &, const Tolerance &) = default;
};

[[nodiscard]] Tolerance toleranceOf(const Cluster &cluster);

/// What several keys say together: machines, the voter set, the timing, and what this build lacks.
/// @param lines key path -> line of every key in the file; a machine with an empty URI was already
///              found faulty and is left out.
void checkConfig(const Config &config, const yaml::LineMap &lines, yaml::Findings &findings);
/// The part of checkConfig() that the driver types do. See drivers::Combination for @p isProposed.
void checkCombinations(
    const Config &config, bool isProposed, const yaml::LineMap &lines, yaml::Findings &findings);

} // namespace clustd::config
