#include "drivers/postgresql/files/database_entries.h"

#include "drivers/processes/scoped_file_system_user.h"
#include "util/manual_path.h"
#include "util/mount_table.h"

#include <QDir>
#include <QDirIterator>
#include <QFile>
#include <QRegularExpression>

#include <algorithm>
#include <cerrno>

#include <sys/stat.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kDataDirectoryMarker = "clustd.stamp"_L1;
constexpr auto kWalDirectoryMarker = "archive_status"_L1;

/// Most names are from the chapter "Database File Layout" of PostgreSQL's manual.
bool isNameOfDatabaseEntry(const QString &name, StorageKind kind)
{
    static const QRegularExpression data(QRegularExpression::anchoredPattern(
        uR"(PG_VERSION|base|global|pg_(commit_ts|dynshmem|logical|multixact|notify|replslot|)"
        uR"(serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)|pg_tde|orioledb_\w+|)"
        uR"((postgresql|postgresql\.auto|pg_hba|pg_ident)\.conf|postmaster\.(log|opts|pid)|)"
        uR"((standby|recovery)\.signal|recovery\.(conf|done)|promote|logrotate|backup_manifest|)"
        uR"((backup_label|tablespace_map)(\.old)?|(current_logfiles|autoprewarm\.blocks)(\.tmp)?|)"
        uR"(\.?postgresql\.auto\.conf\.(tmp|\d+\.new)|clustd\.passfile)"));
    static const QRegularExpression wal(QRegularExpression::anchoredPattern(
        uR"([0-9A-F]{24}(\.partial|\.[0-9A-F]{8}\.backup)?|[0-9A-F]{8}\.history|archive_status|)"
        uR"(summaries|xlogtemp\.\w+|RECOVERY(XLOG|HISTORY)|\.wal-g|walg_data)"));
    static const QRegularExpression tablespace(uR"(\APG_\d+_\d+\z)"_s);
    if (kind == StorageKind::Tablespace)
        return name.contains(tablespace);
    return name.contains(kind == StorageKind::Data ? data : wal);
}

/// Whether one of @p paths exists in @p directory, or has already been moved to its trash.
bool hasOrHadAnyOf(const QDir &directory, const QStringList &paths)
{
    return std::ranges::any_of(paths, [&directory](const QString &path) {
        return directory.exists(path) || directory.exists(kTrashDirectoryName + u'/' + path);
    });
}

QStringList listForeignEntriesFirst(
    const QString &directory, StorageKind kind, const std::optional<Account> &owner)
{
    const DirectoryEntries entries = classifyEntries(directory, kind, owner);
    return entries.foreign + entries.ofDatabase;
}

} // namespace

DirectoryEntries classifyEntries(
    const QString &directory, StorageKind kind, const std::optional<Account> &owner)
{
    if (directory.isEmpty())
        return {};
    const ScopedFileSystemUser fsUser(owner);
    const QStringList names = QDir(directory).entryList(
        QDir::AllEntries | QDir::Hidden | QDir::System | QDir::NoDotAndDotDot);
    DirectoryEntries entries;
    for (const QString &name : names) {
        if (name == kStagingDirectoryName || name == kTrashDirectoryName
            || name == kDataDirectoryMarker || name == u"lost+found"
            || name.startsWith(u".s.PGSQL."))
            continue;
        (isNameOfDatabaseEntry(name, kind) ? entries.ofDatabase : entries.foreign) += name;
    }
    return entries;
}

bool isDatabaseEntry(const QString &name)
{
    return isNameOfDatabaseEntry(name, StorageKind::Data);
}

QString findSeparateWalDirectory(const QString &dataDirectory)
{
    const QFileInfo wal(dataDirectory + u"/pg_wal"_s);
    const QString path = wal.canonicalFilePath();
    return wal.isDir() && (wal.isSymLink() || isMountPoint(QFile::encodeName(path))) ? path
                                                                                     : QString();
}

Result<void> checkIsAccessible(const DataDirectory &data)
{
    struct stat status = {};
    if (::stat(QFile::encodeName(data.path() + u"/PG_VERSION"_s).constData(), &status) == 0
        || errno != EACCES)
        return {};
    return fail(ErrorCode::Refused, {},
        u"clustd may not read the data directory %1 (Permission denied)"_s.arg(data.path()),
        withManualPath(u"under systemd, add the drop-in postgresql.conf to clustd's unit "
                       u"(/usr/share/doc/clustd/SYSTEMD.md) and restart clustd. Otherwise run "
                       u"clustd as root"_s));
}

Result<void> checkIsDatabaseOrEmpty(const DataDirectory &data)
{
    if (Result<void> accessible = checkIsAccessible(data); !accessible)
        return accessible;
    const QString wal = findSeparateWalDirectory(data.path());
    if (!hasOrHadAnyOf(
            data.path(), {u"PG_VERSION"_s, u"global/pg_control"_s, kDataDirectoryMarker})) {
        QStringList names = listForeignEntriesFirst(data.path(), StorageKind::Data, data.owner());
        if (!wal.isEmpty())
            names.removeAll(u"pg_wal"_s);
        if (!names.isEmpty())
            return fail(ErrorCode::Refused, {},
                u"the data directory %1 holds no database, but is not empty: it contains '%2'"_s
                    .arg(data.path(), names.constFirst()),
                u"correct data_directory (or the driver's data_dir) and restart clustd here. If "
                u"the path is right, mount its volume or move its contents away"_s);
    }
    // A WAL archive also consists of WAL files, but lacks the marker.
    if (!wal.isEmpty() && !hasOrHadAnyOf(wal, {kWalDirectoryMarker})) {
        const QStringList names = listForeignEntriesFirst(wal, StorageKind::Wal, data.owner());
        if (!names.isEmpty())
            return fail(ErrorCode::Refused, {},
                u"pg_wal leads to %1, which is not a server's WAL directory: it contains '%2'"_s
                    .arg(wal, names.constFirst()),
                u"correct the link. If it is right, mount the volume or move its contents away"_s);
    }
    return {};
}

void markAsDatabaseDirectories(const DataDirectory &data)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const auto isOccupied = [&data](const QString &directory, StorageKind kind) {
        return !listForeignEntriesFirst(directory, kind, data.owner()).isEmpty();
    };
    // Without a marker, a later attempt refuses the directory, which is safe.
    if (isOccupied(data.path(), StorageKind::Data))
        (void)QFile(data.path() + u'/' + kDataDirectoryMarker).open(QIODevice::NewOnly);
    if (const QString wal = findSeparateWalDirectory(data.path());
        isOccupied(wal, StorageKind::Wal))
        QDir(wal).mkdir(kWalDirectoryMarker);
}

QStringList listForeignFiles(const DataDirectory &data)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QDir directory(data.path());
    const DirectoryEntries entries = classifyEntries(data.path(), StorageKind::Data, data.owner());
    QStringList paths;
    for (const QString &name : entries.foreign) {
        if (const QFileInfo entry(directory, name); !entry.isDir() || entry.isSymLink()) {
            paths += name;
        } else if (name != u"log" && name != u"pg_log") {
            QDirIterator files(
                entry.filePath(), QDir::Files | QDir::Hidden, QDirIterator::Subdirectories);
            while (files.hasNext())
                paths += directory.relativeFilePath(files.next());
        }
    }
    return paths;
}

QString findEntryEndangeredByRewind(const DataDirectory &data, const QStringList &primaryEntries)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QStringList inData = listForeignFiles(data);
    for (const QString &name : inData) {
        if (!primaryEntries.contains(name))
            return data.path() + u'/' + name;
    }
    const QString wal = findSeparateWalDirectory(data.path());
    if (const DirectoryEntries inWal = classifyEntries(wal, StorageKind::Wal, data.owner());
        !inWal.foreign.isEmpty())
        return wal + u'/' + inWal.foreign.first();
    const QString ownPrefix = u"PG_%1_"_s.arg(data.majorVersion());
    const QFileInfoList tablespaces
        = QDir(data.path() + u"/pg_tblspc"_s).entryInfoList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const QFileInfo &link : tablespaces) {
        const QString path = link.canonicalFilePath();
        const DirectoryEntries entries
            = classifyEntries(path, StorageKind::Tablespace, data.owner());
        if (!entries.foreign.isEmpty())
            return path + u'/' + entries.foreign.first();
        for (const QString &name : entries.ofDatabase) {
            if (!name.startsWith(ownPrefix)) // It belongs to another version's database.
                return path + u'/' + name;
        }
    }
    return {};
}

} // namespace clustd::drivers
