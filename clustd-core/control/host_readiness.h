#pragma once

#include "control/control_api.h"

/// Decides whether the machine that reports a status may go down, and whether it is back. The
/// status should be that of a survey (H3). Thread: any.
namespace clustd::control {

struct StopWaivers
{
    bool ignoresRedundancy = false; ///< A redundancy check (R9) need not pass.
    /// With fewer than three machines, the service may be down for as long as this machine is.
    bool acceptsDowntime = false;
    bool acceptsSlotLoss = false; ///< Failover slots need not be ready.
};

/// Returns why the cluster would not survive the loss of `status.self`; empty if it would. A master
/// is assumed to hand over first. The machine's own faults and maintenance are no obstacles, nor
/// are the failed starts of others, because the work on the machine may be their cure.
[[nodiscard]] QStringList obstaclesToStop(const ClusterStatus &status, StopWaivers waivers = {});

/// Returns the part of those obstacles that H1 finds, or an empty string.
[[nodiscard]] QString whyIndispensable(const ClusterStatus &status, bool acceptsDowntime);

/// H5: returns a clause for each other machine whose update has not proved itself. Those do not
/// block a machine that repairs its own, because two such machines would wait for each other.
[[nodiscard]] QStringList unfinishedUpdatesOfOthers(const ClusterStatus &status);

/// Returns what keeps `clustd host update` from beginning on `status.self`, beside
/// obstaclesToStop(). Nobody watches such an update, so it also needs the machines that the cluster
/// could spare.
[[nodiscard]] QStringList obstaclesToUpdate(const ClusterStatus &status);

/// Returns whether the service is down, and the end of the update's maintenance on `status.self`
/// could change that.
[[nodiscard]] bool isUpdatedHostNeeded(const ClusterStatus &status);

/// Returns the worst problem unless `status.self` sees a master that serves.
[[nodiscard]] QString whyNotServed(const ClusterStatus &status);

/// Returns why `status.self` is not fully back in service; empty if it is. A failed start is no
/// obstacle, because only the next start can prove a repair.
[[nodiscard]] QStringList obstaclesToBeingBack(
    const ClusterStatus &status, bool ignoresMaintenance = false);

} // namespace clustd::control
