#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/process_scope.h"

#include <vector>

/// Processes and notes of drivers are found by names: of cluster, machine, state folder and driver.
/// The file may have others by the next start, so each run leaves a record of those that it had.
/// Thread: any; before drivers are made.
namespace clustd::drivers {

inline constexpr auto kRunRecordName = "drivers.json"; ///< In the state folder

[[nodiscard]] QByteArray runRecordOf(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// By the record in ProcessScope::place: kills the processes that none of @p drivers would know as
/// its own, and hands the notes of one that has only another name to that.
void takeOverFormerRun(const std::vector<DriverConfig> &drivers, const ProcessScope &scope);

/// Where @p fresh has what @p former had, such as its database, it gets the notes of that.
void transferNotes(
    const DriverConfig &former, const DriverConfig &fresh, const ProcessScope &scope);

} // namespace clustd::drivers
