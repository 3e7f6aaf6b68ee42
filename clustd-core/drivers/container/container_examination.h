#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/process_scope.h"

#include <QList>

namespace clustd::drivers {

/// Whether Docker could start the containers of @p driver now, without fetching or building
/// anything. Containers and networks that are missing are made: only that shows whether they can
/// be. Waits for the answers: with Compose 1 some seconds.
[[nodiscard]] QList<Finding> examineContainers(
    const DriverConfig &driver, const ProcessScope &scope);

/// The `options` with which the project in @p folder was brought up, as far as its containers tell.
/// Blocks.
[[nodiscard]] QStringList composeOptionsIn(const QString &folder);

} // namespace clustd::drivers
