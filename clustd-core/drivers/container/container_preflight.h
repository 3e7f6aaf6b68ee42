#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QList>

namespace clustd::drivers {

/// Checks whether Docker could start the driver's containers now, without pulling or building an
/// image. The check creates missing containers and networks, because there is no other way to test
/// their creation. The call blocks, for several seconds with Compose 1.
[[nodiscard]] QList<Finding> runContainerPreflight(
    const DriverConfig &driver, const ProcessScope &scope);

/// Returns the Compose command-line options that were used to start the project in a directory. The
/// options are derived from the labels of the project's containers. The call blocks.
[[nodiscard]] QStringList detectComposeOptions(const QString &directory);

/// Returns the names of the driver's running containers, in the order in which they were started.
/// The call blocks. Errors: those of Docker::listContainers().
[[nodiscard]] Result<QStringList> runningContainerNames(const DriverConfig &driver);

} // namespace clustd::drivers
