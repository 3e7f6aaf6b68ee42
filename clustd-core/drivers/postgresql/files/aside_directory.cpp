#include "drivers/postgresql/files/aside_directory.h"

#include "drivers/postgresql/config/user_directory.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/descriptor.h"

#include <QDir>
#include <QFile>

#include <filesystem>
#include <limits>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Limits what is copied to another file system, because that blocks the thread and takes space.
constexpr qint64 kAsideCopyBytesMax = qint64{128} << 20;

QStringList listAllNames(const QString &directory)
{
    return QDir(directory).entryList(
        QDir::AllEntries | QDir::Hidden | QDir::System | QDir::NoDotAndDotDot);
}

bool syncTreePath(const QString &path)
{
    const Descriptor file(
        ::open(QFile::encodeName(path).constData(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    return file.isOpen() && ::fsync(file.get()) == 0;
}

void syncTreeDirectories(const QString &root, const FileTree &tree)
{
    for (const QString &directory : tree.directories)
        syncTreePath(root + u'/' + directory);
    syncTreePath(root);
}

void removeEmptyTreeDirectories(const QString &root, const QStringList &entries)
{
    for (QStringList left = readFileTree(root, entries).directories; !left.isEmpty();)
        QDir(root).rmdir(left.takeLast());
}

/// Moves a file or a link. If @p to exists, a number is appended, so that nothing is overwritten.
/// @param copyBytesLeft is reduced by what had to be copied
Result<void> moveTreeFile(const QString &from, const QString &to, qint64 &copyBytesLeft)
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
                ErrorCode::System, {}, u"the files are too large to copy to "_s + target.path());
        // QFile::copy() gives the file its name only when it is complete.
        if (source.isSymLink())
            fs::copy_symlink(sourcePath, targetPath, error);
        else if (QFile file(from); file.copy(target.filePath()) && syncTreePath(target.filePath()))
            fs::last_write_time(targetPath, fs::last_write_time(sourcePath, error), error);
        else
            return fail(
                ErrorCode::System, {}, u"%1 cannot be copied: %2"_s.arg(from, file.errorString()));
        syncTreePath(target.path());
        if (!error)
            fs::remove(sourcePath, error);
    }
    if (error)
        return fail(ErrorCode::System, {},
            u"%1 cannot be moved to %2: %3"_s.arg(
                from, target.path(), qt_error_string(error.value())));
    return {};
}

Result<void> moveFileTree(
    const QString &from, const QString &to, const FileTree &tree, qint64 copyBytesMax)
{
    for (const QString &directory : tree.directories) {
        if (const QString path = to + u'/' + directory;
            !QFileInfo::exists(path) && QDir().mkpath(path))
            QFile::setPermissions(path, QFile::permissions(from + u'/' + directory));
    }
    // The tools copy the primary's link as a directory, and the `copy` command perhaps as a link.
    const FileTree obstacles = readFileTree(to, tree.links);
    for (const QString &link : obstacles.links)
        QFile::remove(to + u'/' + link);
    removeEmptyTreeDirectories(to, tree.links);
    const QStringList entries = tree.files + tree.links;
    for (const QString &entry : entries) {
        if (Result<void> moved = moveTreeFile(from + u'/' + entry, to + u'/' + entry, copyBytesMax);
            !moved)
            return moved;
    }
    syncTreeDirectories(to, tree);
    return {};
}

} // namespace

FileTree readFileTree(const QString &root, QStringList entries)
{
    entries.removeIf([&root](const QString &entry) {
        const QString parent = QFileInfo(root + u'/' + entry).path();
        return root.isEmpty() || QFileInfo(parent).canonicalFilePath() != parent;
    });
    FileTree tree;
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

void removeTreeFiles(const QString &root, const QStringList &entries)
{
    const FileTree tree = readFileTree(root, entries);
    for (const QString &file : tree.files)
        QFile::remove(root + u'/' + file);
    if (!tree.files.isEmpty())
        syncTreeDirectories(root, tree);
}

AsideDirectory::AsideDirectory(DataDirectory data, QString suffix)
    : m_data(std::move(data))
    , m_suffix(std::move(suffix))
{
}

QString AsideDirectory::resolvedDataPath() const
{
    return QFileInfo(m_data.path()).canonicalFilePath();
}

bool AsideDirectory::exists() const
{
    const QFileInfo aside(path());
    return aside.isDir() && !aside.isSymLink()
        && aside.ownerId() == QFileInfo(m_data.path()).ownerId();
}

FileTree AsideDirectory::contents() const
{
    return exists() ? readFileTree(path(), listAllNames(path())) : FileTree();
}

Result<void> AsideDirectory::moveIn(const FileTree &tree) const
{
    if (!createDirectoryForUser(path(), m_data.owner(), 0700) || !exists())
        return fail(ErrorCode::System, {}, path() + u" cannot be created"_s);
    const ScopedFileSystemUser fsUser(m_data.owner());
    syncTreePath(QFileInfo(path()).path());
    return moveFileTree(resolvedDataPath(), path(), tree, kAsideCopyBytesMax);
}

Result<void> AsideDirectory::moveBack() const
{
    if (!exists())
        return {};
    const QString aside = path();
    Result<void> moved;
    {
        const ScopedFileSystemUser fsUser(m_data.owner());
        moved = moveFileTree(
            aside, resolvedDataPath(), contents(), std::numeric_limits<qint64>::max());
        removeEmptyTreeDirectories(aside, listAllNames(aside));
    }
    const ScopedFileSystemUser fsUser(
        chooseSymlinkSafeAccount(QFileInfo(aside).path(), m_data.owner()));
    QDir().rmdir(aside);
    return moved;
}

} // namespace clustd::drivers
