#pragma once

#include <array>

namespace clustd::election {

/// How far `clustd host update` has come on a machine. The stage outlasts the maintenance, so that
/// a host can serve again while it still keeps the other hosts from their updates (H5).
enum class UpdateStage {
    None,
    Running, ///< The update may have changed the host, and has not proved yet that it works.
    Stopped ///< The update has failed since.
};

/// Returns the stages' names on disk and on the wire, in the order of the enumeration.
[[nodiscard]] constexpr std::array<const char *, 3> namesOf(UpdateStage /*type*/)
{
    return {"none", "running", "stopped"};
}

} // namespace clustd::election
