#pragma once

#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/server_config.h"

namespace clustd::drivers {

/// The changes to postgresql.auto.conf that apply the driver's `parameters`; a running server picks
/// them up at a reload. They include `wal_keep_size` and `max_slot_wal_keep_size`, in proportion to
/// the disk, unless the user has set those. A setting that was removed from `parameters` has a null
/// value. Thread: any.
[[nodiscard]] DataFolder::Own parameterLines(const PostgresqlSettings &settings);

/// The settings about replication slots that are reset in postgresql.auto.conf before a start.
[[nodiscard]] DataFolder::Own slotLinesAtStart(bool isReplica, const ServerConfig &config);

} // namespace clustd::drivers
