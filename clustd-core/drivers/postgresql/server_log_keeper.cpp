#include "drivers/postgresql/server_log_keeper.h"

#include "drivers/postgresql/database_entries.h"
#include "drivers/postgresql/persistent_replication_state.h"
#include "drivers/postgresql/server_log_location.h"
#include "drivers/postgresql/user_directory.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/descriptor.h"
#include "util/log_categories.h"

#include <QDir>
#include <QFile>

#include <filesystem>
#include <limits>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Limits what is copied to another file system, because that blocks the thread and takes space.
constexpr qint64 kLogCopyBytesMax = qint64{128} << 20;

/// The relative paths of everything in some entries of a directory. Links are not followed.
struct LogTree
{
    QStringList directories; ///< Parents come first.
    QStringList files;
    QStringList links;
};

QStringList listAllNames(const QString &directory)
{
    return QDir(directory).entryList(
        QDir::AllEntries | QDir::Hidden | QDir::System | QDir::NoDotAndDotDot);
}

/// @param root a path without symbolic links
LogTree readLogTree(const QString &root, QStringList entries)
{
    entries.removeIf([&root](const QString &entry) {
        const QString parent = QFileInfo(root + u'/' + entry).path();
        return root.isEmpty() || QFileInfo(parent).canonicalFilePath() != parent;
    });
    LogTree tree;
    while (!entries.isEmpty()) {
        const QString entry = entries.takeFirst();
        if (const QFileInfo info(root + u'/' + entry); info.isSymLink()) {
            tree.links += entry;
        } else if (info.isFile()) {
            tree.files += entry;
        } else if (info.isDir()) {
            tree.directories += entry;
            const QStringList names = listAllNames(info.filePath());
            for (const QString &name : names)
                entries += entry + u'/' + name;
        }
    }
    tree.files.removeDuplicates();
    tree.links.removeDuplicates();
    return tree;
}

bool syncLogPath(const QString &path)
{
    const Descriptor file(
        ::open(QFile::encodeName(path).constData(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    return file.isOpen() && ::fsync(file.get()) == 0;
}

void syncLogDirectories(const QString &root, const LogTree &tree)
{
    for (const QString &directory : tree.directories)
        syncLogPath(root + u'/' + directory);
    syncLogPath(root);
}

/// The directories and links stay, because the server may need them to start.
void removeLogFiles(const QString &root, const QStringList &entries)
{
    const LogTree tree = readLogTree(root, entries);
    for (const QString &file : tree.files)
        QFile::remove(root + u'/' + file);
    if (!tree.files.isEmpty())
        syncLogDirectories(root, tree);
}

void removeEmptyLogDirectories(const QString &root, const QStringList &entries)
{
    for (QStringList left = readLogTree(root, entries).directories; !left.isEmpty();)
        QDir(root).rmdir(left.takeLast());
}

/// Moves a file or a link. If @p to exists, a number is appended, so that nothing is overwritten.
/// @param copyBytesLeft is reduced by what had to be copied
Result<void> moveLogFile(const QString &from, const QString &to, qint64 &copyBytesLeft)
{
    namespace fs = std::filesystem;
    const QFileInfo source(from);
    QFileInfo target(to);
    for (int number = 1; target.exists() || target.isSymLink(); ++number)
        target.setFile(to + u'.' + QString::number(number));
    QDir().mkpath(target.path());
    const fs::path sourcePath = QFile::encodeName(from).toStdString();
    const fs::path targetPath = QFile::encodeName(target.filePath()).toStdString();
    std::error_code error;
    fs::rename(sourcePath, targetPath, error);
    if (error == std::errc::cross_device_link) {
        copyBytesLeft -= source.isSymLink() ? 0 : source.size();
        if (copyBytesLeft < 0)
            return fail(
                ErrorCode::System, {}, u"the log is too large to copy to "_s + target.path());
        // QFile::copy() gives the file its name only when it is complete.
        if (source.isSymLink())
            fs::copy_symlink(sourcePath, targetPath, error);
        else if (QFile file(from); file.copy(target.filePath()) && syncLogPath(target.filePath()))
            fs::last_write_time(targetPath, fs::last_write_time(sourcePath, error), error);
        else
            return fail(
                ErrorCode::System, {}, u"%1 cannot be copied: %2"_s.arg(from, file.errorString()));
        syncLogPath(target.path());
        if (!error)
            fs::remove(sourcePath, error);
    }
    if (error)
        return fail(ErrorCode::System, {},
            u"%1 cannot be moved to %2: %3"_s.arg(
                from, target.path(), qt_error_string(error.value())));
    return {};
}

Result<void> moveLogTree(
    const QString &from, const QString &to, const LogTree &tree, qint64 copyBytesMax)
{
    for (const QString &directory : tree.directories) {
        if (const QString path = to + u'/' + directory;
            !QFileInfo::exists(path) && QDir().mkpath(path))
            QFile::setPermissions(path, QFile::permissions(from + u'/' + directory));
    }
    // The tools copy the primary's link as a directory, and the `copy` command perhaps as a link.
    const LogTree obstacles = readLogTree(to, tree.links);
    for (const QString &link : obstacles.links)
        QFile::remove(to + u'/' + link);
    removeEmptyLogDirectories(to, tree.links);
    const QStringList entries = tree.files + tree.links;
    for (const QString &entry : entries) {
        if (Result<void> moved = moveLogFile(from + u'/' + entry, to + u'/' + entry, copyBytesMax);
            !moved)
            return moved;
    }
    syncLogDirectories(to, tree);
    return {};
}

} // namespace

ServerLogKeeper::ServerLogKeeper(const PostgresqlSettings &settings,
    const PersistentReplicationState &persistentState, const ProcessScope &scope,
    const QString &driver)
    : m_settings(settings)
    , m_data(settings.dataDirectory, settings.ownerAccount)
    , m_persistentState(persistentState)
    , m_rewindRecord(scope, driver, u"serverlog"_s)
    , m_driverName(driver)
{
}

QString ServerLogKeeper::resolvedDataPath() const
{
    return QFileInfo(m_data.path()).canonicalFilePath();
}

QString ServerLogKeeper::asidePath() const
{
    return resolvedDataPath() + u".clustd-log"_s;
}

bool ServerLogKeeper::hasAsideDirectory() const
{
    const QFileInfo aside(asidePath());
    return aside.isDir() && !aside.isSymLink()
        && aside.ownerId() == QFileInfo(m_data.path()).ownerId();
}

Result<void> ServerLogKeeper::setAside() const
{
    const QString data = resolvedDataPath();
    const LogTree tree
        = readLogTree(data, ServerLogLocation::read(m_settings).listEntries(m_data, data));
    if (tree.files.isEmpty() && tree.links.isEmpty())
        return {};
    if (!createDirectoryForUser(asidePath(), m_data.owner(), 0700) || !hasAsideDirectory())
        return fail(ErrorCode::System, {}, asidePath() + u" cannot be created"_s);
    const ScopedFileSystemUser fsUser(m_data.owner());
    syncLogPath(QFileInfo(data).path());
    return moveLogTree(data, asidePath(), tree, kLogCopyBytesMax);
}

Result<void> ServerLogKeeper::recordRewindStart() const
{
    const ServerLogLocation location = ServerLogLocation::read(m_settings);
    return m_rewindRecord.write(QFile::encodeName(location.directory + u'\n' + location.fileName));
}

void ServerLogKeeper::removeCopiedLog() const
{
    const QString data = resolvedDataPath();
    const QString record = QFile::decodeName(m_rewindRecord.readAll());
    const ServerLogLocation previous{record.section(u'\n', 0, 0), record.section(u'\n', 1)};
    const QStringList entries = previous.listEntries(m_data, data)
        + ServerLogLocation::read(m_settings).listEntries(m_data, data) + listEntriesSetAside();
    const ScopedFileSystemUser fsUser(m_data.owner());
    removeLogFiles(data, entries);
}

/// The settings do not lead to these entries while the links among them are set aside.
QStringList ServerLogKeeper::listEntriesSetAside() const
{
    if (!hasAsideDirectory())
        return {};
    const LogTree tree = readLogTree(asidePath(), listAllNames(asidePath()));
    QStringList entries = tree.links;
    for (const QString &file : tree.files)
        entries += file.contains(u'/') ? file.section(u'/', 0, -2) : file;
    entries.removeDuplicates();
    entries.removeIf(
        [](const QString &entry) { return isDatabaseEntry(entry.section(u'/', 0, 0)); });
    return entries;
}

Result<void> ServerLogKeeper::moveBack() const
{
    const ScopedFileSystemUser fsUser(m_data.owner());
    const QString aside = asidePath();
    const QStringList names = listAllNames(aside);
    Result<void> moved = moveLogTree(
        aside, resolvedDataPath(), readLogTree(aside, names), std::numeric_limits<qint64>::max());
    removeEmptyLogDirectories(aside, names);
    return moved;
}

void ServerLogKeeper::restore() const
{
    if (!m_data.hasData())
        return;
    const bool isUnusable = m_persistentState.isDataUnusable();
    if (m_rewindRecord.exists()) {
        // With usable data, pg_rewind has not begun, or an earlier release has finished the repair.
        if (isUnusable)
            removeCopiedLog();
        m_rewindRecord.remove();
    }
    if (isUnusable || !hasAsideDirectory())
        return;
    const QString aside = asidePath();
    if (const Result<void> moved = moveBack(); !moved)
        qCWarning(lcDrivers).noquote() << u"%1: %2 -> the server's earlier log stays in %3"_s.arg(
            m_driverName, moved.error().what, aside);
    const ScopedFileSystemUser fsUser(
        chooseSymlinkSafeAccount(QFileInfo(aside).path(), m_data.owner()));
    QDir().rmdir(aside);
}

void ServerLogKeeper::removeFromBackup(const QString &stagingDirectory) const
{
    PostgresqlSettings staged = m_settings;
    staged.dataDirectory = stagingDirectory;
    const QStringList entries
        = ServerLogLocation::read(m_settings).listEntries(m_data, stagingDirectory)
        + ServerLogLocation::read(staged).listEntries(m_data, stagingDirectory)
        + listEntriesSetAside();
    const ScopedFileSystemUser fsUser(m_data.owner());
    removeLogFiles(stagingDirectory, entries);
}

} // namespace clustd::drivers
