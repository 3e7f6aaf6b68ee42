#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/data_directory.h"

namespace clustd::drivers {

/// Returns the changes to postgresql.auto.conf that apply the `parameters` key of the driver's
/// configuration. A setting that is no longer in that key maps to a null string, which removes it
/// from the file. The result also sizes `wal_keep_size` and `max_slot_wal_keep_size` in proportion
/// to the disk, unless the user has set them.
/// Thread: any.
[[nodiscard]] DataDirectory::AutoConfSettings autoConfChangesForParameters(
    const PostgresqlSettings &settings);

/// Whether ALTER SYSTEM RESET has removed a setting of autoConfChangesForParameters().
[[nodiscard]] bool lacksManagedParameters(const ServerConfig &autoConf);

/// Returns the changes to postgresql.auto.conf that clear `primary_slot_name` and
/// `sync_replication_slots`. On a replica, they also clear `synchronized_standby_slots` if it names
/// clustd's slots. Apply them before the server starts, because the slots may no longer exist.
[[nodiscard]] DataDirectory::AutoConfSettings slotSettingsToReset(
    bool isReplica, const ServerConfig &config);

} // namespace clustd::drivers
