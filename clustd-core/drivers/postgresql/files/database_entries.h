#pragma once

#include "drivers/postgresql/files/data_directory.h"

#include <QStringList>

/// Tells a database's files from other people's, which clustd must never delete.
/// Thread: any. Directories are listed with the privileges of the database's user.
namespace clustd::drivers {

/// The subdirectories for a base backup in progress, and for the data that it replaces.
inline constexpr QLatin1StringView kStagingDirectoryName("clustd-new");
inline constexpr QLatin1StringView kTrashDirectoryName("clustd-old");

enum class StorageKind { Data, Wal, Tablespace };

/// The names in one directory. `lost+found`, sockets and clustd's own entries are in neither list.
struct DirectoryEntries
{
    QStringList ofDatabase;
    QStringList foreign;
};

[[nodiscard]] DirectoryEntries classifyEntries(
    const QString &directory, StorageKind kind, const std::optional<Account> &owner);

/// Whether @p name, in a data directory, is one of PostgreSQL's own files or directories.
[[nodiscard]] bool isDatabaseEntry(const QString &name);

/// Returns the resolved path of pg_wal if it is a symbolic link or a mount point, and otherwise an
/// empty string.
[[nodiscard]] QString findSeparateWalDirectory(const QString &dataDirectory);

/// Fails if this process may not look into the data directory, which would then seem to be empty.
/// Errors: Refused.
[[nodiscard]] Result<void> checkIsAccessible(const DataDirectory &data);

/// Fails unless the data directory and a separate WAL directory are each empty, or hold a database
/// or what an interrupted repair has left of one. Errors: Refused, with the name of an entry.
[[nodiscard]] Result<void> checkIsDatabaseOrEmpty(const DataDirectory &data);

/// Leaves a marker in each of these directories that is not empty, so that checkIsDatabaseOrEmpty()
/// still accepts it once the database's files are gone.
void markAsDatabaseDirectories(const DataDirectory &data);

/// Returns the relative paths of all foreign files in the data directory and its subdirectories.
/// The server's log files in `log` or `pg_log` are omitted.
[[nodiscard]] QStringList listForeignFiles(const DataDirectory &data);

/// Returns the path of a foreign entry that pg_rewind could delete, or an empty string. pg_rewind
/// deletes whatever the primary lacks, also beside the WAL and the tablespaces.
/// @param primaryEntries the relative paths of the files in the primary's data directory
[[nodiscard]] QString findEntryEndangeredByRewind(
    const DataDirectory &data, const QStringList &primaryEntries);

} // namespace clustd::drivers
