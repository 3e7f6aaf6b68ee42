#pragma once

#include "drivers/postgresql/config/server_config.h"

/// Provides the directories for the server's Unix sockets, which its own unit may have created at
/// each start. Thread: any.
namespace clustd::drivers {

/// The absolute paths in `unix_socket_directories`, or the distributions' default.
[[nodiscard]] QStringList listSocketDirectories(const ServerConfig &config);

/// Returns the part of @p socketDirectory that root may create for the database's user, or an empty
/// string. That user can edit postgresql.conf, and must not obtain a directory like
/// /run/tmpfiles.d.
[[nodiscard]] QString findReservedRuntimeDirectory(const QString &socketDirectory);

/// Creates the missing socket directories, and the runtime directories of the server's unit.
/// Existing ones stay as they are. Errors: none; the server names a directory that it cannot use.
void createSocketDirectories(const PostgresqlSettings &settings, const ServerConfig &config);

} // namespace clustd::drivers
