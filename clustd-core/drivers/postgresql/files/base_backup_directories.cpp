#include "drivers/postgresql/files/base_backup_directories.h"

#include "drivers/postgresql/files/database_entries.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/mount_table.h"
#include "util/shell_quoted.h"

#include <QDateTime>
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QMap>
#include <QRegularExpression>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kWalDirectoryName = "pg_wal"_L1;
constexpr auto kTablespaceLinksPath = "/pg_tblspc"_L1;
/// The space that a base backup of an idle primary needs for WAL: three segments of the default
/// size.
constexpr qint64 kBackupWalReserveBytes = qint64{3} * 16 * 1024 * 1024;

std::unexpected<Error> pathError(
    const QString &path, const QString &why, const QString &remedy = {})
{
    return fail(ErrorCode::System, {}, u"%1: %2"_s.arg(path, why), remedy);
}

QString currentErrnoMessage()
{
    return QString::fromLocal8Bit(std::strerror(errno));
}

dev_t deviceIdOfPath(const QString &path)
{
    struct stat info = {};
    return ::stat(QFile::encodeName(path).constData(), &info) == 0 ? info.st_dev : 0;
}

/// Returns @p path if it exists, or else its nearest existing ancestor.
QString nearestExistingPath(QString path)
{
    while (!QFileInfo::exists(path) && path.contains(u'/'))
        path = QFileInfo(path).path();
    return path;
}

/// The data directories of all servers running on this machine. A server's working directory is its
/// data directory.
QStringList runningServerDataDirectories()
{
    QStringList directories;
    const QStringList processes = QDir(u"/proc"_s).entryList({u"[1-9]*"_s}, QDir::Dirs);
    for (const QString &pid : processes) {
        const QString directory = QFileInfo(u"/proc/%1/cwd"_s.arg(pid)).symLinkTarget();
        if (!directories.contains(directory) && QFileInfo::exists(directory + u"/PG_VERSION"_s))
            directories += directory;
    }
    return directories;
}

/// Returns 0 if @p data have no readable pg_control.
quint64 readSystemIdentifier(const DataDirectory &data)
{
    return data.readControlHeader().value_or(DataDirectory::ControlHeader()).systemIdentifier;
}

QString installDirectoryCommand(const QString &path, const std::optional<Account> &owner)
{
    return u"install -d -m 700 -o %1 %2"_s.arg(owner ? shellQuoted(owner->user) : u"postgres"_s,
        shellQuoted(QFileInfo(path).absoluteFilePath()));
}

} // namespace

QString BaseBackupDirectories::stagingSubdirectory(const QString &directory)
{
    return directory + u'/' + kStagingDirectoryName;
}

QString BaseBackupDirectories::trashSubdirectory(const QString &directory)
{
    return directory + u'/' + kTrashDirectoryName;
}

QStringList BaseBackupDirectories::readTablespacePaths(const QString &dataDirectory)
{
    QStringList paths;
    const QFileInfoList links
        = QDir(dataDirectory + kTablespaceLinksPath)
              .entryInfoList(QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot);
    for (const QFileInfo &link : links) {
        if (link.isSymLink())
            paths += link.symLinkTarget();
    }
    return paths;
}

Result<BaseBackupDirectories> BaseBackupDirectories::resolveAndCreate(const QString &dataDirectory,
    const std::optional<Account> &owner, const QStringList &previousTablespaces,
    const PrimaryLayout &layout, PathChosenBy chooser)
{
    BaseBackupDirectories directories;
    directories.m_tablespaceSubdirectoryName = layout.tablespaceSubdirectoryName;
    directories.m_ownerAccount = owner;
    if (!QFileInfo::exists(dataDirectory)) {
        const auto actingAccount = chooser == PathChosenBy::Root
            ? chooseSymlinkSafeAccount(nearestExistingPath(dataDirectory), owner)
            : owner;
        if (const Result<void> made = directories.createDirectory(dataDirectory, actingAccount);
            !made)
            return fail(made.error());
    }
    directories.m_dataDirectory = QFileInfo(dataDirectory).canonicalFilePath();
    const DataDirectory data(directories.m_dataDirectory, owner);
    if (const Result<void> checked = checkIsDatabaseOrEmpty(data); !checked)
        return fail(checked.error());
    // Root may rename and re-create this directory, so a link must not lead to somebody else's.
    if (owner && QFileInfo(data.path()).ownerId() != owner->uid)
        return pathError(data.path(), u"does not belong to the database's user"_s,
            u"if it is the right data directory, run: "_s
                + installDirectoryCommand(data.path(), owner));
    directories.m_walDirectory = findSeparateWalDirectory(data.path());

    directories.m_oldTablespacePaths = readTablespacePaths(directories.m_dataDirectory);
    for (const QString &path : previousTablespaces) {
        if (!directories.m_oldTablespacePaths.contains(path) && QFileInfo::exists(path))
            directories.m_oldTablespacePaths += path;
    }
    for (const Tablespace &one : layout.tablespaces) {
        if (one.path.isEmpty())
            directories.m_primaryDataSizeBytes += one.sizeBytes;
        else
            directories.m_primaryTablespaces += one;
    }
    for (const QString &other : runningServerDataDirectories()) {
        if (other == directories.m_dataDirectory)
            continue;
        for (const QString &path : readTablespacePaths(other)) {
            if (directories.m_oldTablespacePaths.contains(path))
                return pathError(path, u"is used by the server in "_s + other);
        }
    }
    const ScopedFileSystemUser fsUser(owner);
    for (const Tablespace &one : std::as_const(directories.m_primaryTablespaces)) {
        const QStringList existingEntries = directories.listDataFilesAndDirectories(one.path);
        if (!directories.m_oldTablespacePaths.contains(one.path) && !existingEntries.isEmpty())
            return pathError(one.path,
                u"this directory is needed for a tablespace of the master, but there is %1, "
                u"which clustd does not know"_s.arg(existingEntries.first()),
                u"move it away"_s);
        if (QFileInfo::exists(one.path))
            continue;
        // Create the tablespace directory as the database's user. The path comes from the primary,
        // so using root would let another machine create directories anywhere on this one.
        if (const Result<void> made = directories.createDirectory(one.path, owner); !made)
            return pathError(one.path, u"this directory is needed for a tablespace of the master"_s,
                u"create the directory: "_s + installDirectoryCommand(one.path, owner));
    }
    return directories;
}

/// Lists the database's entries in @p directory, without clustd's staging and trash directories. In
/// a tablespace, only this PostgreSQL version's subdirectory belongs to the database.
QStringList BaseBackupDirectories::listDataFilesAndDirectories(const QString &directory) const
{
    const auto list = [&](StorageKind kind) {
        return classifyEntries(directory, kind, m_ownerAccount).ofDatabase;
    };
    if (directory == m_walDirectory)
        return list(StorageKind::Wal);
    if (directory != m_dataDirectory)
        return list(StorageKind::Tablespace).contains(m_tablespaceSubdirectoryName)
            ? QStringList{m_tablespaceSubdirectoryName}
            : QStringList();
    QStringList names = list(StorageKind::Data);
    if (!m_walDirectory.isEmpty())
        names.removeAll(kWalDirectoryName);
    return names;
}

QStringList BaseBackupDirectories::pgBasebackupOptions() const
{
    const auto escaped
        = [](const QString &path) { return QString(path).replace(u"="_s, u"\\="_s); };
    QStringList options;
    if (!m_walDirectory.isEmpty())
        options += u"--waldir="_s + stagingSubdirectory(m_walDirectory);
    for (const Tablespace &one : m_primaryTablespaces)
        options += u"--tablespace-mapping=%1=%2"_s.arg(
            escaped(one.path), escaped(stagingSubdirectory(one.path)));
    return options;
}

bool BaseBackupDirectories::backupFitsOnDisks(qint64 (QStorageInfo::*bytes)() const) const
{
    // Maps each disk device to one path on that device and to the bytes that the backup needs
    // there.
    QMap<dev_t, std::pair<QString, qint64>> needed;
    const auto add = [&needed](const QString &path, qint64 size) {
        auto &[where, sum] = needed[deviceIdOfPath(path)];
        where = path;
        sum += size;
    };
    add(m_dataDirectory, m_primaryDataSizeBytes);
    if (!m_walDirectory.isEmpty())
        add(m_walDirectory, kBackupWalReserveBytes);
    for (const Tablespace &one : m_primaryTablespaces)
        add(one.path, one.sizeBytes);
    // Allow 10 % extra for data that is written during the base backup.
    return std::all_of(needed.begin(), needed.end(), [bytes](const auto &disk) {
        return (QStorageInfo(disk.first).*bytes)() > disk.second / 10 * 11;
    });
}

bool BaseBackupDirectories::canPreserveOldData() const
{
    if (!m_walDirectory.isEmpty() || !m_oldTablespacePaths.isEmpty()
        || isMountPoint(QFile::encodeName(m_dataDirectory))) // A mount point cannot be renamed.
        return false;
    // Test for write access by creating a directory. access(2) is unsuitable, because it checks the
    // real user id and not the account to which ScopedFileSystemUser switches.
    const ScopedFileSystemUser fsUser(
        chooseSymlinkSafeAccount(dataDirectoryParent(), m_ownerAccount));
    const QByteArray trial = QFile::encodeName(m_dataDirectory + u".clustd-trial"_s);
    // Remove the test directory that a killed process may have left behind.
    (void)::rmdir(trial.constData());
    return ::mkdir(trial.constData(), 0700) == 0 && ::rmdir(trial.constData()) == 0;
}

QString BaseBackupDirectories::dataDirectoryParent() const
{
    return QFileInfo(m_dataDirectory).path();
}

Result<void> BaseBackupDirectories::createDirectory(
    const QString &path, const std::optional<Account> &actingAccount) const
{
    const ScopedFileSystemUser fsUser(actingAccount);
    if (!QDir().mkpath(path))
        return pathError(path, u"cannot be created"_s);
    (void)QFile::setPermissions(path, QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner);
    if (m_ownerAccount && !actingAccount
        && ::lchown(QFile::encodeName(path).constData(), m_ownerAccount->uid, m_ownerAccount->gid)
            != 0)
        return pathError(path, currentErrnoMessage());
    return {};
}

Result<void> BaseBackupDirectories::moveEntries(
    const QString &from, const QString &to, const QStringList &names) const
{
    for (const QString &name : names) {
        const QString path = from + u'/' + name;
        if (::rename(QFile::encodeName(path).constData(),
                QFile::encodeName(to + u'/' + name).constData())
            != 0)
            return pathError(path, u"cannot be moved to %1: %2"_s.arg(to, currentErrnoMessage()));
    }
    return {};
}

Result<void> BaseBackupDirectories::copyFiles(
    const QString &from, const QString &to, const QStringList &names) const
{
    for (const QString &name : names) {
        const QString path = to + u'/' + name;
        if (!QFile::copy(from + u'/' + name, path))
            return pathError(path, u"cannot be written"_s);
    }
    return {};
}

/// Like moveEntries(), but a directory that already exists keeps its other files. An existing
/// symbolic link, or an entry of another type, stays as it is.
Result<void> BaseBackupDirectories::mergeEntries(
    const QString &from, const QString &to, const QStringList &names) const
{
    for (const QString &name : names) {
        const QFileInfo source(from + u'/' + name);
        const QFileInfo target(to + u'/' + name);
        if (target.isSymLink()
            || (target.exists() && target.isDir() != (source.isDir() && !source.isSymLink())))
            continue;
        Result<void> done = target.isDir() ? mergeEntries(source.filePath(), target.filePath(),
                                QDir(source.filePath())
                                    .entryList(QDir::AllEntries | QDir::Hidden | QDir::System
                                        | QDir::NoDotAndDotDot))
                                           : moveEntries(from, to, {name});
        if (!done)
            return done;
    }
    return {};
}

Result<void> BaseBackupDirectories::moveOldDataToTrash() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    QStringList directories = m_oldTablespacePaths;
    directories += m_dataDirectory;
    if (!m_walDirectory.isEmpty())
        directories += m_walDirectory;
    for (const QString &directory : std::as_const(directories)) {
        const QStringList names = listDataFilesAndDirectories(directory);
        if (names.isEmpty())
            continue;
        Result<void> done = createDirectory(trashSubdirectory(directory), m_ownerAccount);
        if (done)
            done = moveEntries(directory, trashSubdirectory(directory), names);
        if (!done)
            return done;
    }
    markAsDatabaseDirectories({m_dataDirectory, m_ownerAccount});
    return {};
}

/// Renames the data directory to `NAME.replaced-TIMESTAMP`, and returns that path. A single rename
/// is atomic, so a power failure cannot split the old files between two directories.
Result<QString> BaseBackupDirectories::preserveOldData() const
{
    const QFileInfo data(m_dataDirectory);
    const std::optional<Account> actingAccount
        = chooseSymlinkSafeAccount(dataDirectoryParent(), m_ownerAccount);
    const ScopedFileSystemUser fsUser(actingAccount);
    if (listDataFilesAndDirectories(m_dataDirectory).isEmpty())
        return QString();
    const QString kept = data.fileName() + u".replaced-"_s
        + QDateTime::currentDateTimeUtc().toString(u"yyyyMMdd-HHmmss"_s);
    QString path = data.path() + u'/' + kept;
    if (::rename(
            QFile::encodeName(m_dataDirectory).constData(), QFile::encodeName(path).constData())
        != 0)
        return pathError(
            m_dataDirectory, u"cannot be moved to %1: %2"_s.arg(path, currentErrnoMessage()));
    Result<void> done = createDirectory(m_dataDirectory, actingAccount);
    const ScopedFileSystemUser ownerFsUser(m_ownerAccount);
    if (done && QFileInfo::exists(stagingSubdirectory(path)))
        done = moveEntries(path, m_dataDirectory, {QFileInfo(stagingDirectory()).fileName()});
    if (!done)
        return fail(done.error());
    return path;
}

Result<void> BaseBackupDirectories::installStagedBackup() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    const QString made = stagingDirectory();
    Result<void> done;
    if (!m_walDirectory.isEmpty()) {
        const QString link = made + u'/' + kWalDirectoryName;
        const QString wal = QFileInfo(link).canonicalFilePath();
        const QDir files(wal);
        QDir(m_walDirectory).mkdir(u"archive_status"_s); // It identifies a WAL directory.
        if (wal == stagingSubdirectory(m_walDirectory))
            done = moveEntries(
                wal, m_walDirectory, files.entryList(QDir::AllEntries | QDir::NoDotAndDotDot));
        else // The user's `copy` command has put the WAL inside the staged data directory.
            done = copyFiles(wal, m_walDirectory, files.entryList(QDir::Files));
        if (done && QFileInfo(link).isSymLink())
            QFile::remove(link);
    }
    for (const Tablespace &one : m_primaryTablespaces) {
        if (done && QFileInfo::exists(stagingSubdirectory(one.path)))
            done = moveEntries(stagingSubdirectory(one.path), one.path,
                QDir(stagingSubdirectory(one.path))
                    .entryList(QDir::AllEntries | QDir::NoDotAndDotDot));
    }
    const QDir links(made + kTablespaceLinksPath);
    const QStringList spaces
        = links.entryList(QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot);
    for (const QString &name : spaces) {
        const QString link = links.filePath(name);
        const QString target = QFileInfo(link).symLinkTarget();
        const QString directory = QFileInfo(target).path();
        if (done && target == stagingSubdirectory(directory)
            && (!QFile::remove(link) || !QFile::link(directory, link)))
            done = pathError(link, u"cannot be created again"_s);
    }
    if (!done)
        return done;
    QStringList names = QDir(made).entryList(
        QDir::AllEntries | QDir::Hidden | QDir::System | QDir::NoDotAndDotDot);
    // The backup may contain the primary's own staging and trash directories. Do not install them.
    for (const QString &left : {stagingSubdirectory(made), trashSubdirectory(made)})
        names.removeAll(QFileInfo(left).fileName());
    if (!m_walDirectory.isEmpty())
        names.removeAll(kWalDirectoryName);
    if (QFileInfo::exists(m_dataDirectory + u"/lost+found"_s))
        names.removeAll(u"lost+found"_s);
    // PG_VERSION is moved last, because clustd treats a directory that has it as a complete
    // database.
    names.removeAll(u"PG_VERSION"_s);
    names += u"PG_VERSION"_s;

    // An interrupted installation is recognized by global/pg_control, so that is moved first.
    if (names.removeOne(u"global"_s))
        names.prepend(u"global"_s);
    // Only foreign entries may be merged, never the files of two databases.
    if (const QStringList left = listDataFilesAndDirectories(m_dataDirectory); !left.isEmpty())
        return pathError(
            m_dataDirectory + u'/' + left.first(), u"has appeared during the base backup"_s);
    return mergeEntries(made, m_dataDirectory, names);
}

QStringList BaseBackupDirectories::stagingAndTrashPaths() const
{
    QStringList directories = m_oldTablespacePaths;
    directories += m_dataDirectory;
    directories += m_walDirectory.isEmpty() ? m_dataDirectory : m_walDirectory;
    for (const Tablespace &one : m_primaryTablespaces)
        directories += one.path;
    directories.removeDuplicates();
    QStringList found;
    // Include the staging directory that earlier clustd releases created next to the data
    // directory.
    if (QFileInfo::exists(m_dataDirectory + u".clustd-new"_s))
        found += m_dataDirectory + u".clustd-new"_s;
    for (const QString &directory : std::as_const(directories)) {
        for (const QString &path : {stagingSubdirectory(directory), trashSubdirectory(directory)}) {
            if (QFileInfo::exists(path))
                found += path;
        }
    }
    return found;
}

QStringList BaseBackupDirectories::listOlderReplacedDataDirectories(const QString &newest) const
{
    static const QRegularExpression suffix(uR"(\A\.replaced-\d{8}-\d{6}\z)"_s);
    const QFileInfo data(m_dataDirectory);
    const quint64 systemId = readSystemIdentifier({m_dataDirectory, m_ownerAccount});
    const auto isAlsoInData
        = [this](const QString &name) { return QDir(m_dataDirectory).exists(name); };
    QStringList found;
    const QFileInfoList siblings = data.dir().entryInfoList(QDir::Dirs | QDir::NoSymLinks);
    for (const QFileInfo &one : siblings) {
        const QString path = one.filePath();
        if (path != newest && path.startsWith(m_dataDirectory)
            && path.sliced(m_dataDirectory.size()).contains(suffix) && systemId != 0
            && readSystemIdentifier({path, m_ownerAccount}) == systemId
            && std::ranges::all_of(listForeignFiles({path, m_ownerAccount}), isAlsoInData))
            found += path;
    }
    return found;
}

} // namespace clustd::drivers
