#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/process_scope.h"

#include <vector>

/// Functions that clean up after the previous run of clustd.
///
/// A driver finds its processes and its state files (DriverStateFile) by four names: the cluster,
/// the machine, the state directory and the driver. If an operator edits these names between two
/// runs, the driver would no longer find them. Each run therefore writes its names to a file, the
/// *run record*.
///
/// Thread: any, before the drivers are created.
namespace clustd::drivers {

/// The file name of the run record in the state directory.
inline constexpr auto kRunRecordName = "drivers.json";

/// Returns the JSON for this run's record: the names of the cluster, the machine, the state
/// directory and the drivers.
[[nodiscard]] QByteArray serializeNamesForNextRun(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Cleans up after the previous run of clustd, using its run record. Kills leftover processes that
/// were started under a name that is no longer configured. Renames the state files of renamed
/// drivers.
void takeOverFormerRun(const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Lets a driver keep its state files (DriverStateFile) when a reload renames it. Moves the files
/// from the old driver @p previous to the new driver @p added. Does nothing unless both manage the
/// same resource, such as a database.
void transferDriverStateFiles(
    const DriverConfig &previous, const DriverConfig &added, const ProcessScope &scope);

} // namespace clustd::drivers
