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

/// Returns the changes to postgresql.auto.conf that a launch needs, because the slots that it names
/// may no longer exist. They clear `primary_slot_name` and `sync_replication_slots`.
///
/// Unless the user has set `synchronized_standby_slots`, they also make subscribers wait. A replica
/// ignores that setting, so it holds from the first moment as primary until clustd has seen which
/// replicas stream.
/// @param usesSlots whether replicas use slots with this server's version and `wal_level`
/// @param config the settings from all sources
/// @param userConfig the settings of postgresql.conf alone
[[nodiscard]] DataDirectory::AutoConfSettings slotSettingsForLaunch(
    bool usesSlots, const ServerConfig &config, const ServerConfig &userConfig);

} // namespace clustd::drivers
