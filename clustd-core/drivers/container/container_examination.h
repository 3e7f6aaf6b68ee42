#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/process_scope.h"

#include <QList>

namespace clustd::drivers {

/// Checks whether Docker could start the containers of @p driver now, without pulling or building
/// an image. Creates missing containers and networks, since only that shows whether they can be
/// created. Blocks, for several seconds with Compose 1.
[[nodiscard]] QList<Finding> examineContainers(
    const DriverConfig &driver, const ProcessScope &scope);

/// Returns the Compose `options` with which the project in @p folder was brought up, as far as the
/// labels of its containers show them. Blocks.
[[nodiscard]] QStringList composeOptionsIn(const QString &folder);

} // namespace clustd::drivers
