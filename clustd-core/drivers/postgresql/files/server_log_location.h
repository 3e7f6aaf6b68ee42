#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/data_directory.h"

namespace clustd::drivers {

/// Where the server's logging collector writes. Thread: any. Errors: none.
struct ServerLogLocation
{
    QString directory; ///< The setting `log_directory`.
    QString fileName; ///< The setting `log_filename`.

    [[nodiscard]] static ServerLogLocation read(const PostgresqlSettings &settings);

    /// Returns the relative paths in @p data that belong to the log: its directory, symbolic links
    /// on the way there, and the customary `log` and `pg_log`. They need not exist, and never hold
    /// a part of the database.
    /// @param contents @p data's path or that of a copy. If the server logs directly into the data
    /// directory, the log files in @p contents are listed.
    [[nodiscard]] QStringList listEntries(const DataDirectory &data, const QString &contents) const;
};

} // namespace clustd::drivers
