#pragma once

#include "drivers/postgresql/control_data.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/server_config.h"

#include <QStringList>

namespace clustd::drivers {

/// What a server is started as.
enum class StartAs {
    Replica, ///< Also of one that is promoted next
    Primary, ///< The server goes on where it was
    Restored ///< A backup that recovers to the moment that a person has named, and then opens
};

/// "-c name=value ..." beside those of the file: what people and other managers have set, and with
/// which it could not be a replica, keep its promises or be asked, is outweighed.
/// @param config all that is set elsewhere
[[nodiscard]] QStringList serverOptions(StartAs as, const PostgresqlSettings &settings,
    const ServerConfig &config, const ControlData &control);

/// Settings of the server here that are smaller than a replica must have them by now, with what it
/// needs; empty: none.
[[nodiscard]] QStringList tooSmallForReplica(
    const ServerConfig &config, const ControlData &control);

} // namespace clustd::drivers
