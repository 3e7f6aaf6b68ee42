#include "util/replace_file.h"

#include "util/descriptor.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

namespace {

bool inheritAttributes(int file, const struct stat &old, Inherit inherit)
{
    if (inherit != Inherit::Mode && ::fchown(file, old.st_uid, old.st_gid) != 0
        && inherit != Inherit::ModeAndOwnerIfPermitted)
        return inherit == Inherit::ModeAndOwnerOrNothing;
    return ::fchmod(file, old.st_mode & 0777U) == 0;
}

bool writeAndSync(int file, QByteArrayView rest)
{
    while (!rest.isEmpty()) {
        const ssize_t written = ::write(file, rest.data(), std::size_t(rest.size()));
        if (written < 0 && errno != EINTR)
            return false;
        rest = rest.sliced(std::max<ssize_t>(written, 0));
    }
    return ::fsync(file) == 0;
}

bool giveFinalName(int directory, const char *temporary, const char *name, IfFileExists ifExists)
{
    if (ifExists == IfFileExists::Fail)
        return ::linkat(directory, temporary, directory, name, 0) == 0;
    if (ifExists == IfFileExists::KeepWithSuffixOld) {
        const QByteArray backup = QByteArray(name) + ".old";
        ::unlinkat(directory, backup.constData(), 0);
        if (::linkat(directory, name, directory, backup.constData(), 0) != 0 && errno != ENOENT)
            return false;
    }
    return ::renameat(directory, temporary, directory, name) == 0;
}

} // namespace

int replaceFileAt(
    int directory, const QString &fileName, const QByteArray &bytes, const ReplaceOptions &options)
{
    const QByteArray name = QFile::encodeName(fileName);
    struct stat old = {};
    const bool inherits = options.inherit != Inherit::Nothing
        && ::fstatat(directory, name.constData(), &old, AT_SYMLINK_NOFOLLOW) == 0
        && S_ISREG(old.st_mode);
    // The thread ID separates concurrent writers. O_EXCL never follows a link with this name.
    const QByteArray temporary = '.' + name + '.' + QByteArray::number(::gettid()) + ".new";
    ::unlinkat(directory, temporary.constData(), 0);
    const Descriptor file(::openat(directory, temporary.constData(),
        O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, inherits ? 0600 : options.mode));
    const bool isInPlace = file.isOpen()
        && (!inherits || inheritAttributes(file.get(), old, options.inherit))
        && writeAndSync(file.get(), bytes)
        && giveFinalName(directory, temporary.constData(), name.constData(), options.ifExists);
    const int error = errno;
    ::unlinkat(directory, temporary.constData(), 0);
    if (!isInPlace)
        return error;
    // EINVAL means that the file system cannot sync directories.
    return ::fsync(directory) == 0 || errno == EINVAL ? 0 : errno;
}

Result<void> replaceFile(
    const QString &path, const QByteArray &bytes, const ReplaceOptions &options)
{
    const QFileInfo info(path);
    const QByteArray parent = QFile::encodeName(info.path());
    const Descriptor directory(::open(parent.constData(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    const int error = directory.isOpen()
        ? replaceFileAt(directory.get(), info.fileName(), bytes, options)
        : errno;
    if (error != 0)
        return fail(ErrorCode::System, path, errnoText(u"cannot be written"_s, error));
    return {};
}

QString followSymlink(const QString &path)
{
    const QFileInfo info(path);
    if (!info.isSymLink())
        return path;
    return info.exists() ? info.canonicalFilePath() : info.symLinkTarget();
}

} // namespace clustd
