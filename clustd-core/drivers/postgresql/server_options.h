#pragma once

#include "drivers/postgresql/control_data.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/server_config.h"

#include <QStringList>

namespace clustd::drivers {

/// The mode in which a server is started.
enum class StartAs {
    Replica, ///< Also used for a server that is about to be promoted.
    Primary, ///< The server continues as the primary that it was.
    Restored ///< A restored backup, which runs a point-in-time recovery and is then promoted.
};

/// The "-c name=value" options for starting the server. They override settings that would prevent
/// replication, break clustd's guarantees, or keep clustd from connecting.
/// @param config the settings from all other sources
[[nodiscard]] QStringList serverOptions(StartAs as, const PostgresqlSettings &settings,
    const ServerConfig &config, const ControlData &control);

/// Describes each local setting that is below the minimum that a replica needs, with both values.
[[nodiscard]] QStringList settingsBelowPrimary(
    const ServerConfig &config, const ControlData &control);

} // namespace clustd::drivers
