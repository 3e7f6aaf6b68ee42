#pragma once

#include "drivers/processes/account.h"
#include "util/result.h"

#include <QList>
#include <QStorageInfo>
#include <QString>
#include <QStringList>

#include <optional>

namespace clustd::drivers {

/// The directories of a local database, and the steps that replace it with a new base backup.
///
/// The data directory, the WAL directory and each tablespace may be a mount point, a symbolic link
/// or a separate disk. The base backup is therefore staged in a subdirectory of each. When it is
/// complete, its files move up one level. The parents of the directories need not be writable.
/// Other people's entries stay in place, unless the base backup has a file with the same path.
///
/// Old data that will be deleted move into a trash subdirectory. Old data that must be preserved
/// move to a sibling of the data directory.
///
/// The contents of these directories are changed with the privileges of the database's user,
/// because that user can create symbolic links there. Thread: any. Errors: System.
class BaseBackupDirectories
{
public:
    /// A tablespace of the primary. Its path is empty if it is inside the data directory.
    struct Tablespace
    {
        QString path;
        qint64 sizeBytes = 0;
    };

    struct PrimaryLayout
    {
        QList<Tablespace> tablespaces;
        /// The subdirectory that holds the database's files in each tablespace, such as
        /// "PG_15_202209061". A tablespace may also contain subdirectories of other PostgreSQL
        /// versions.
        QString tablespaceSubdirectoryName;
    };

    /// The data directory is created as root only if clustd's own configuration names it, because
    /// the database's user can edit postgresql.conf.
    enum class PathChosenBy { DatabaseUser, Root };

    /// Determines the local directories that a base backup will use, and creates missing ones. It
    /// refuses a directory that is neither empty nor a database's.
    /// @param dataDirectory the data directory
    /// @param previousTablespaces the last recorded tablespace paths of the local database
    [[nodiscard]] static Result<BaseBackupDirectories> resolveAndCreate(
        const QString &dataDirectory, const std::optional<Account> &owner,
        const QStringList &previousTablespaces, const PrimaryLayout &layout,
        PathChosenBy chooser = PathChosenBy::DatabaseUser);

    /// The tablespace paths of the database in @p dataDirectory.
    [[nodiscard]] static QStringList readTablespacePaths(const QString &dataDirectory);

    /// The path at which the new data directory is staged. It does not exist yet.
    [[nodiscard]] QString stagingDirectory() const { return stagingSubdirectory(m_dataDirectory); }
    /// The pg_basebackup options that redirect WAL and tablespaces to their staging directories.
    [[nodiscard]] QStringList pgBasebackupOptions() const;
    /// Whether the disks have room for the base backup in addition to the old data.
    [[nodiscard]] bool hasFreeSpaceForBackup() const
    {
        return backupFitsOnDisks(&QStorageInfo::bytesAvailable);
    }
    /// Whether the disks would have room for the base backup if they were empty.
    [[nodiscard]] bool areDisksLargeEnough() const
    {
        return backupFitsOnDisks(&QStorageInfo::bytesTotal);
    }
    [[nodiscard]] bool hasTablespaces() const { return !m_primaryTablespaces.isEmpty(); }
    /// Whether the old data can be kept by renaming the whole data directory.
    [[nodiscard]] bool canPreserveOldData() const;

    /// Moves the old data into the trash subdirectories, for later deletion.
    [[nodiscard]] Result<void> moveOldDataToTrash() const;
    /// Preserves the old data by renaming the data directory. Call this function only if
    /// canPreserveOldData() returns true.
    /// @return the new path of the old data; empty if there was no data
    [[nodiscard]] Result<QString> preserveOldData() const;
    /// Moves the staged base backup into its final directories.
    [[nodiscard]] Result<void> installStagedBackup() const;
    /// The paths to delete: the trash subdirectories and the remains of an unfinished base backup.
    [[nodiscard]] QStringList stagingAndTrashPaths() const;
    /// Lists the directories that preserveOldData() has created, except @p newest. Only those with
    /// the same system identifier as the current database are listed, and none that has the only
    /// copy of a foreign entry.
    [[nodiscard]] QStringList listOlderReplacedDataDirectories(const QString &newest) const;

private:
    BaseBackupDirectories() = default;
    [[nodiscard]] bool backupFitsOnDisks(qint64 (QStorageInfo::*bytes)() const) const;
    [[nodiscard]] static QString stagingSubdirectory(const QString &directory);
    [[nodiscard]] static QString trashSubdirectory(const QString &directory);
    [[nodiscard]] Result<void> moveEntries(
        const QString &from, const QString &to, const QStringList &names) const;
    [[nodiscard]] Result<void> mergeEntries(
        const QString &from, const QString &to, const QStringList &names) const;
    [[nodiscard]] Result<void> copyFiles(
        const QString &from, const QString &to, const QStringList &names) const;
    /// The parent of the data directory.
    [[nodiscard]] QString dataDirectoryParent() const;
    /// Creates a directory that belongs to the database's user.
    /// @param actingAccount the account with whose privileges the directory is created;
    /// std::nullopt means root
    [[nodiscard]] Result<void> createDirectory(
        const QString &path, const std::optional<Account> &actingAccount) const;
    [[nodiscard]] QStringList listDataFilesAndDirectories(const QString &directory) const;

    QString m_dataDirectory; ///< The canonical path, without symbolic links.
    QString m_walDirectory; ///< Empty if the WAL is inside the data directory.
    QList<Tablespace> m_primaryTablespaces;
    /// The tablespace paths that the local database uses now, or was last recorded to use.
    QStringList m_oldTablespacePaths;
    QString m_tablespaceSubdirectoryName;
    qint64 m_primaryDataSizeBytes
        = 0; ///< The size of the primary's data outside external tablespaces.
    std::optional<Account> m_ownerAccount;
};

} // namespace clustd::drivers
