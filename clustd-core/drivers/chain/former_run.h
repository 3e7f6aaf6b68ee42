#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/process_scope.h"

#include <vector>

/// Functions that clean up after the previous run of clustd.
/// A driver finds its processes and its state files (DriverNote) by the names of the cluster, the
/// machine, the state directory and the driver. An operator may edit these names between two runs.
/// Each run therefore writes the names that it uses to a file, the *run record*.
/// Thread: any, before the drivers are created.
namespace clustd::drivers {

/// The name of the file, in the state directory, that lists the drivers of the last run.
inline constexpr auto kRunRecordName = "drivers.json";

/// Returns the content of the file that tells the next run which driver names this run used.
[[nodiscard]] QByteArray runRecordOf(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Cleans up after the previous run of clustd, using the list of drivers that it left in the state
/// directory. Kills leftover processes that no configured driver would recognise as its own. Moves
/// the state files of renamed drivers to their new names.
void takeOverFormerRun(const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Hands the state files (DriverNote) of a removed driver to an added driver. Does nothing unless
/// both drivers manage the same resource, such as a database.
void transferNotes(
    const DriverConfig &former, const DriverConfig &fresh, const ProcessScope &scope);

} // namespace clustd::drivers
