#pragma once

#include "drivers/processes/account.h"
#include "util/result.h"

#include <QList>
#include <QStorageInfo>
#include <QString>
#include <QStringList>

#include <optional>

namespace clustd::drivers {

/// Where a copy of a database lies, and how a new one takes its place.
///
/// Its data directory, its WAL and its tablespaces may each be a mount point, a link or a disk of
/// their own. So the new copy is made inside each of these places, in a folder of its own, and
/// moves up when it is whole: nothing beside them is needed, nor must they be empty. What lies
/// there moves into another such folder, to be deleted, or beside the data directory, to be kept.
///
/// All of it is the owner's, who can lay links there, so it is done with his rights. Thread: any.
/// Errors: System.
class CopyPlaces
{
public:
    /// A tablespace of the master; one without a path lies in the data directory.
    struct Tablespace
    {
        QString path;
        qint64 size = 0;
    };

    struct Wanted
    {
        QList<Tablespace> tablespaces;
        /// In each of them, its data lie in a folder of this name: "PG_15_202209061". Others may
        /// have theirs beside it.
        QString versionDirectoryName;
    };

    /// @param dataFolder is made if it is missing
    /// @param formerTablespaces that copies on this machine have had
    [[nodiscard]] static Result<CopyPlaces> find(const QString &dataFolder,
        const std::optional<Account> &owner, const QStringList &previousTablespaces,
        const Wanted &wanted);

    /// Those of the copy that lies here.
    [[nodiscard]] static QStringList tablespacesOf(const QString &dataFolder);

    /// Where the new data directory is made; it does not exist yet.
    [[nodiscard]] QString fresh() const { return stagingPathIn(m_dataDirectory); }
    /// What pg_basebackup is told of the other places.
    [[nodiscard]] QStringList mapping() const;
    /// The disks have room for the new copy beside the old one.
    [[nodiscard]] bool hasRoom() const { return fitsOnDisks(&QStorageInfo::bytesAvailable); }
    /// They could have room if nothing else lay there.
    [[nodiscard]] bool areLargeEnough() const { return fitsOnDisks(&QStorageInfo::bytesTotal); }
    [[nodiscard]] bool hasTablespaces() const { return !m_tablespaces.isEmpty(); }
    /// The old copy can be moved beside the data directory as a whole.
    [[nodiscard]] bool canKeep() const;

    /// Whatever lies here moves out of the way, to be deleted.
    [[nodiscard]] Result<void> clear() const;
    /// Or it stays, beside the data directory; see canKeep().
    /// @return where; empty: there was nothing
    [[nodiscard]] Result<QString> keep() const;
    /// What was made at fresh() moves up.
    [[nodiscard]] Result<void> install() const;
    /// To be deleted: what clear() has moved, and what is left of a copy that was not finished.
    [[nodiscard]] QStringList leftovers() const;
    /// What keep() has left of the database that lies here now, but for @p newest.
    [[nodiscard]] QStringList keptBefore(const QString &newest) const;

private:
    CopyPlaces() = default;
    [[nodiscard]] bool fitsOnDisks(qint64 (QStorageInfo::*bytes)() const) const;
    [[nodiscard]] static QString stagingPathIn(const QString &place);
    [[nodiscard]] static QString trashPathIn(const QString &place);
    [[nodiscard]] Result<void> moveAll(
        const QString &from, const QString &to, const QStringList &names) const;
    [[nodiscard]] Result<void> copyFiles(
        const QString &from, const QString &to, const QStringList &names) const;
    /// The folder in which the data directory lies
    [[nodiscard]] QString parentDirectory() const;
    /// For the owner. @param keeper see keeperOf()
    [[nodiscard]] Result<void> createDirectory(
        const QString &path, const std::optional<Account> &keeper) const;
    [[nodiscard]] QStringList contentsOf(const QString &place) const;

    QString m_dataDirectory; ///< Without links
    QString m_walDirectory; ///< Empty: in the data directory
    QList<Tablespace> m_tablespaces;
    QStringList m_oldTablespaces; ///< Of the copies that were here
    QString m_versionDirectoryName;
    qint64 m_dataSizeBytes = 0; ///< Of what the master has in its data directory
    std::optional<Account> m_owner;
};

} // namespace clustd::drivers
