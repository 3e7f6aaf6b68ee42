#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/data_directory.h"

namespace clustd::drivers {

/// Whether the paths are equal, or reach one directory through links or mounts.
[[nodiscard]] bool leadToSameDirectory(const QString &first, const QString &second);

/// Guards against an incomplete move of the data directory. A move leaves two copies on one
/// machine, and a start in the stale one would lose the commits that only the other has.
///
/// The driver's directory is compared with the one that postgresql.conf names now, and with the one
/// that clustd used last.
///
/// Thread: any. Errors: Refused.
class DataLocation
{
public:
    DataLocation(
        const PostgresqlSettings &settings, const ProcessScope &scope, const QString &driver);

    /// Fails if another directory may have writes that the driver's directory lacks.
    [[nodiscard]] Result<void> checkNotStale() const;
    /// Runs checkNotStale(), and then records that clustd uses the driver's directory. Call it
    /// before a server or a base backup writes there.
    [[nodiscard]] Result<void> claim() const;
    /// Fails unless a server that starts without clustd's options would use the current data.
    [[nodiscard]] Result<void> checkStartWithoutClustd() const;

private:
    [[nodiscard]] QString readPreviousPath() const;

    const PostgresqlSettings m_settings;
    const DataDirectory m_directory;
    const DriverStateFile m_lastPathFile;
};

/// Returns the `data_directory` of postgresql.conf if it is not the driver's directory, and
/// otherwise an empty string. Two paths that lead to the same directory do not differ.
[[nodiscard]] QString readDifferingDataDirectory(const PostgresqlSettings &settings);

} // namespace clustd::drivers
