#pragma once

#include <array>

namespace clustd::election {

/// How far `clustd host update` has come on a machine. The stage outlasts the maintenance, so that
/// a host can serve again while it still keeps the other hosts from their updates (H5).
enum class UpdateStage {
    None,
    Running, ///< The update may have changed the host, and has not proved yet that it works.
    Stopped, ///< The update has failed since.
    /// The service could not leave this host, which is unchanged. The fault may be on the others,
    /// so this stage is only reported.
    Withdrawn
};

/// Returns the stages' names on disk and on the wire, in the order of the enumeration.
[[nodiscard]] constexpr std::array<const char *, 4> namesOf(UpdateStage /*type*/)
{
    return {"none", "running", "stopped", "withdrawn"};
}

[[nodiscard]] constexpr bool blocksUpdates(UpdateStage stage)
{
    return stage == UpdateStage::Running || stage == UpdateStage::Stopped;
}

/// Returns whether the end of a maintenance clears @p stage.
[[nodiscard]] constexpr bool hasFailed(UpdateStage stage)
{
    return stage == UpdateStage::Stopped || stage == UpdateStage::Withdrawn;
}

} // namespace clustd::election
