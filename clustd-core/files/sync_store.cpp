#include "files/sync_store.h"

#include "drivers/contract/system_programs.h"
#include "util/read_file.h"
#include "util/replace_file.h"
#include "util/trusted_file.h"

#include <QDir>
#include <QJsonDocument>

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr QLatin1StringView kHistoryName("history.json");
constexpr QLatin1StringView kUnfinishedName("unfinished");
constexpr qint64 kDiskReserveBytes = qint64{16} << 20;

} // namespace

Result<SyncStore> SyncStore::open(const QString &stateDirectory, std::chrono::milliseconds patience)
{
    SyncStore store;
    store.m_directory = stateDirectory + u"/sync"_s;
    const auto folder = TrustedFolder::open(
        QFile::encodeName(store.m_directory).toStdString(), TrustedFolder::Missing::Made);
    if (!folder)
        return fail(toError(folder.error(), store.m_directory, ErrorCode::System));
    store.m_lock.reset(::openat(folder->descriptor(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    const auto tryLock = [&store] { return ::flock(store.m_lock.get(), LOCK_EX | LOCK_NB) == 0; };
    if (!tryLock() && (patience.count() == 0 || !drivers::waitUntil(tryLock, patience)))
        return fail(ErrorCode::Refused, {},
            u"another 'clustd sync' is at work, or clustd is still reading the files"_s,
            u"try again when that has ended"_s);
    return store;
}

FileHistory SyncStore::history() const
{
    return FileHistory::fromJson(
        QJsonDocument::fromJson(readFileOrEmpty(path(kHistoryName)))[u"paths"].toObject());
}

Result<void> SyncStore::saveHistory(const FileHistory &history) const
{
    const QJsonObject json{{u"schema"_s, 1}, {u"paths"_s, history.toJson()}};
    return replaceFile(path(kHistoryName), QJsonDocument(json).toJson());
}

Result<void> SyncStore::recordVersions(const std::vector<ScannedTree> &trees) const
{
    const FileHistory before = history();
    FileHistory after = before;
    after.record(trees);
    return after == before || !unfinishedBackups().isEmpty() ? Result<void>() : saveHistory(after);
}

QStringList SyncStore::unfinishedBackups() const
{
    return QString::fromLatin1(readFileOrEmpty(path(kUnfinishedName)))
        .split(u'\n', Qt::SkipEmptyParts);
}

Result<void> SyncStore::setUnfinishedBackups(const QStringList &names) const
{
    if (!names.isEmpty())
        return replaceFile(path(kUnfinishedName), names.join(u'\n').toLatin1());
    // A removal also works on a full disk.
    if ((::unlinkat(m_lock.get(), kUnfinishedName.data(), 0) != 0 && errno != ENOENT)
        || ::fsync(m_lock.get()) != 0)
        return fileFailure(QFile::encodeName(path(kUnfinishedName)), "cannot be removed");
    return {};
}

Result<void> SyncStore::makeDirectory(const QString &name, qint64 bytes) const
{
    removeDirectory(name);
    const QByteArray directory = QFile::encodeName(path(name));
    struct statvfs disk = {};
    if (::fstatvfs(m_lock.get(), &disk) == 0 && disk.f_blocks > 0
        && qint64(disk.f_bfree) * qint64(disk.f_frsize) < bytes + kDiskReserveBytes)
        errno = ENOSPC;
    else if (::mkdir(directory.constData(), S_IRWXU) == 0)
        return {};
    return fileFailure(directory, "cannot be created");
}

void SyncStore::removeDirectory(const QString &name) const
{
    QDir(path(name)).removeRecursively();
}

Result<void> SyncStore::flush(const QString &name) const
{
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator
             entry(QFile::encodeName(path(name)).constData(), error),
         end;
         entry != end; entry.increment(error)) {
        if (::fsync(openEntry(AT_FDCWD, entry->path().c_str(), O_RDONLY).get()) != 0)
            return fileFailure(entry->path().c_str(), "cannot be written");
    }
    errno = error.value();
    return error ? fileFailure(QFile::encodeName(path(name)), "cannot be listed") : Result<void>();
}

} // namespace clustd::files
