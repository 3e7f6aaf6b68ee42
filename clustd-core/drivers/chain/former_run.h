#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/process_scope.h"

#include <vector>

/// A driver's processes and notes are identified by the names of the cluster, the machine, the
/// state directory and the driver. These names may be edited before the next start, so each run
/// stores a record of the names that it used.
/// Thread: any, before the drivers are created.
namespace clustd::drivers {

inline constexpr auto kRunRecordName = "drivers.json"; ///< A file in the state directory.

[[nodiscard]] QByteArray runRecordOf(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Reads the previous run's record from ProcessScope::place. Kills the processes that none of @p
/// drivers would recognise as its own, and transfers the notes of renamed drivers.
void takeOverFormerRun(const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Moves the notes of @p former to @p fresh if both manage the same resource, such as a database.
void transferNotes(
    const DriverConfig &former, const DriverConfig &fresh, const ProcessScope &scope);

} // namespace clustd::drivers
