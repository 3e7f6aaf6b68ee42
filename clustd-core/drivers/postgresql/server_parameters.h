#pragma once

#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/server_config.h"

namespace clustd::drivers {

/// What `parameters` of the file are in postgresql.auto.conf, from where a running server takes
/// them over; and `wal_keep_size` and `max_slot_wal_keep_size`, in proportion to the disk, where
/// nobody has set them. What clustd has set there before, and what is in the file no more, is null.
/// Thread: any.
[[nodiscard]] DataFolder::Own parameterLines(const PostgresqlSettings &settings);

/// The settings about replication slots that are reset in postgresql.auto.conf before a start.
[[nodiscard]] DataFolder::Own slotLinesAtStart(bool isReplica, const ServerConfig &config);

} // namespace clustd::drivers
