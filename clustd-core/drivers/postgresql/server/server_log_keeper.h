#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/aside_directory.h"

namespace clustd::drivers {

class PersistentReplicationState;

/// Keeps a server log that is inside the data directory through a repair, and keeps the primary's
/// log out. pg_rewind and pg_basebackup copy log files like any others.
///
/// During the repair, the log is in `DATA.clustd-log`, beside the data directory. All state is on
/// disk, so restore() also completes the work of a process that was killed at any step.
///
/// Thread: the driver chain's, while the server is down. Files are changed as the database's user.
class ServerLogKeeper
{
public:
    /// @p persistentState must outlive this object.
    ServerLogKeeper(const PostgresqlSettings &settings,
        const PersistentReplicationState &persistentState, const ProcessScope &scope,
        const QString &driver);

    /// Moves the log out of the data directory. Errors: System; a part may have been moved.
    [[nodiscard]] Result<void> setAside() const;
    /// Records that all log files in the data directory are the primary's from now on. Call it
    /// between a successful setAside() and pg_rewind. Errors: Storage.
    [[nodiscard]] Result<void> recordRewindStart() const;
    /// Deletes the log files that pg_rewind has copied, so call it before rewound data are marked
    /// as usable. If the data are usable, it moves this machine's log back. A failure is logged.
    void restore() const;
    /// Deletes the log files in the base backup that is staged in @p stagingDirectory.
    void removeFromBackup(const QString &stagingDirectory) const;

private:
    [[nodiscard]] QStringList listEntriesSetAside() const;
    void removeCopiedLog() const;

    const PostgresqlSettings m_settings;
    const DataDirectory m_data;
    const AsideDirectory m_aside;
    const PersistentReplicationState &m_persistentState;
    /// Holds the log's location, because an interrupted pg_rewind leaves postgresql.conf empty.
    const DriverStateFile m_rewindRecord;
    const QString m_driverName;
};

} // namespace clustd::drivers
