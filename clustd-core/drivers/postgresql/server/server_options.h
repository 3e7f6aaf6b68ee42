#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/control_data.h"

#include <QStringList>

namespace clustd::drivers {

/// The mode in which a server is started.
enum class ServerStartMode {
    /// The server starts as a replica. A server that is about to be promoted also starts this way.
    Replica,
    /// The server was the primary when it stopped, and starts as the primary again.
    Primary,
    /// The server runs a point-in-time recovery from a restored backup, and is then promoted.
    PointInTimeRecovery
};

/// The "-c name=value" options for starting the server. They override settings that would prevent
/// replication, break clustd's guarantees, or keep clustd from connecting.
/// @param config the settings from all other sources
[[nodiscard]] QStringList serverCommandLineOptions(ServerStartMode as,
    const PostgresqlSettings &settings, const ServerConfig &config, const ControlData &control);

/// Returns a message for each setting, such as max_connections, that is lower here than on the
/// primary. PostgreSQL does not run a replica with such a value.
[[nodiscard]] QStringList describeSettingsLowerThanPrimary(
    const ServerConfig &config, const ControlData &control);

/// Whether @p config has a `synchronous_commit` weaker than `on`.
[[nodiscard]] bool hasWeakSynchronousCommit(const ServerConfig &config);
/// Whether @p config has a `recovery_min_apply_delay`.
[[nodiscard]] bool hasReplayDelay(const ServerConfig &config);

} // namespace clustd::drivers
