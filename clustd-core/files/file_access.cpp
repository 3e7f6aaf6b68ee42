#include "files/file_access.h"

#include "files/file_state.h"

#include <QByteArrayList>
#include <QCryptographicHash>
#include <QThread>

#include <array>
#include <cerrno>
#include <climits>

#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kFollowedLinksMax = 40; // path_resolution(7)

bool isOwnedByUs(const struct stat &status)
{
    return status.st_uid == 0 || status.st_uid == ::geteuid();
}

/// In a sticky directory, such as /tmp, nobody can replace the entries of others.
bool mayOthersReplaceEntries(const struct stat &directory)
{
    return !isOwnedByUs(directory)
        || ((directory.st_mode & (S_IWGRP | S_IWOTH)) != 0 && (directory.st_mode & S_ISVTX) == 0);
}

} // namespace

Result<Location> locate(const QByteArray &root, const QByteArray &path)
{
    QByteArrayList remaining = path.split('/');
    Location location{Descriptor(::open("/", O_PATH | O_CLOEXEC)), remaining.takeLast()};
    const qsizetype depthBelowRoot = path.count('/') - root.count('/');
    bool isTrusted = true;
    for (int links = 0; !remaining.isEmpty();) {
        const bool isAboveRoot = remaining.size() > depthBelowRoot;
        const QByteArray name = remaining.takeFirst();
        if (name.isEmpty())
            continue;
        Descriptor next = openEntry(location.directory.get(), name, O_PATH);
        struct stat status = {};
        if (!next.isOpen() && errno == ENOENT)
            return Location{{}, location.name};
        if (!next.isOpen() || ::fstat(next.get(), &status) != 0)
            return fileFailure(path, "cannot be reached");
        if (S_ISDIR(status.st_mode)) {
            isTrusted = isTrusted && !mayOthersReplaceEntries(status);
            location.directory = std::move(next);
            continue;
        }
        if (!S_ISLNK(status.st_mode) || !isAboveRoot)
            return Location{{}, location.name};
        if (!isTrusted || !isOwnedByUs(status) || ++links > kFollowedLinksMax)
            return fail(ErrorCode::Refused, shownPath(path),
                u"leads through the link %1, which another user could redirect"_s.arg(
                    shownPath(name)),
                u"list the real path in 'files'"_s);
        const QByteArray target = linkTarget(location.directory.get(), name);
        remaining = target.split('/') + remaining;
        if (target.startsWith('/'))
            location.directory.reset(::open("/", O_PATH | O_CLOEXEC));
    }
    const QByteArray parent
        = linkTarget(AT_FDCWD, "/proc/self/fd/" + QByteArray::number(location.directory.get()));
    location.resolvedPath = (parent == "/" ? QByteArray() : parent) + '/' + location.name;
    return location;
}

int readAsPermitted(int subject, const std::function<int()> &call)
{
    int result = call();
    struct stat status = {};
    if (result >= 0 || errno != EACCES || ::geteuid() != 0 || ::fstat(subject, &status) != 0)
        return result;

    ::setfsuid(status.st_uid);
    result = call();
    ::setfsuid(0);

    return result;
}

Descriptor openEntry(int directory, const QByteArray &name, int flags)
{
    // The directory and the entry may have different owners, so they are opened in two steps.
    Descriptor entry(readAsPermitted(directory,
        [&] { return ::openat(directory, name.constData(), O_PATH | O_NOFOLLOW | O_CLOEXEC); }));
    if (!entry.isOpen() || flags == O_PATH)
        return entry;
    // This fails with ELOOP if the entry is a link.
    const QByteArray path = "/proc/self/fd/" + QByteArray::number(entry.get());
    return Descriptor(readAsPermitted(entry.get(),
        [&] { return ::open(path.constData(), flags | O_NONBLOCK | O_NOCTTY | O_CLOEXEC); }));
}

QByteArray linkTarget(int directory, const QByteArray &name)
{
    std::array<char, PATH_MAX> target{};
    const int length = readAsPermitted(directory, [&] {
        return int(::readlinkat(directory, name.constData(), target.data(), target.size()));
    });
    return {target.data(), std::max(length, 0)};
}

QByteArray hashAndCopy(int file, int copy)
{
    constexpr qsizetype kChunkBytes = 32768;
    QByteArray chunk(kChunkBytes, Qt::Uninitialized);
    QCryptographicHash hash(QCryptographicHash::Sha256);
    while (!QThread::currentThread()->isInterruptionRequested()) {
        const ssize_t length = ::read(file, chunk.data(), kChunkBytes);
        if (length <= 0)
            return length == 0 ? hash.result().toHex() : QByteArray();
        QByteArrayView rest(chunk.constData(), length);
        hash.addData(rest);
        while (copy >= 0 && !rest.isEmpty()) {
            const ssize_t written = ::write(copy, rest.data(), std::size_t(rest.size()));
            if (written < 0)
                return {};
            rest = rest.sliced(written);
        }
    }
    errno = ECANCELED;
    return {};
}

std::unexpected<Error> fileFailure(const QByteArray &path, const char *what)
{
    const int number = errno;
    return fail(ErrorCode::System, shownPath(path), errnoText(QString::fromLatin1(what), number),
        number == ENOSPC || number == EDQUOT ? u"free up the disk"_s
                                             : u"correct this, or add an exception to 'files'"_s);
}

} // namespace clustd::files
