#include "drivers/postgresql/config/untrusted_files.h"

#include "drivers/processes/scoped_file_system_user.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// @param status receives the attributes of the file that was read
Result<QByteArray> readEndOfRegularFile(
    const QString &path, FileEnd end, qsizetype bytes, struct stat &status)
{
    const auto systemError = [&path](int number) {
        return fail(ErrorCode::System, {}, u"%1: %2"_s.arg(path, qt_error_string(number)));
    };
    const QByteArray name = QFile::encodeName(path);
    if (::stat(name.constData(), &status) != 0)
        return errno == ENOENT ? Result<QByteArray>() : systemError(errno);
    if (!S_ISREG(status.st_mode))
        return fail(ErrorCode::Malformed, {}, path + u" is not a regular file"_s);
    // The file may have been replaced by a pipe in the meantime.
    const Descriptor file(::open(name.constData(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (!file.isOpen() || ::fstat(file.get(), &status) != 0)
        return systemError(errno);
    if (end == FileEnd::Tail)
        ::lseek(file.get(), std::max<off_t>(0, status.st_size - bytes), SEEK_SET);
    const auto content = readAll(file, path, bytes);
    return content ? Result<QByteArray>(*content) : systemError(content.error().error);
}

} // namespace

Result<QByteArray> readUntrustedFileEnd(
    const QString &path, const std::optional<Account> &user, FileEnd end, qsizetype bytes)
{
    const ScopedFileSystemUser fsUser(user);
    struct stat status = {};
    return readEndOfRegularFile(path, end, bytes, status);
}

Result<QByteArray> readUntrustedFile(
    const QString &path, const std::optional<Account> &user, qsizetype bytesMax)
{
    Result<QByteArray> content = readUntrustedFileEnd(path, user, FileEnd::Head, bytesMax + 1);
    if (content && content->size() > bytesMax)
        return fail(ErrorCode::Malformed, {},
            u"%1 is larger than %2 MiB"_s.arg(path, QString::number(bytesMax >> 20)));
    return content;
}

QByteArray readFileIfOnlyRootWrites(const QString &path)
{
    struct stat status = {};
    const Result<QByteArray> content
        = readEndOfRegularFile(path, FileEnd::Head, kUntrustedFileBytesMax, status);
    return content && status.st_uid == 0 && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0
        ? *content
        : QByteArray();
}

uid_t findUserControllingPath(const QString &path)
{
    constexpr int kLinksMax = 40;
    QStringList names = path.split(u'/', Qt::SkipEmptyParts);
    QString reached;
    uid_t owner = 0;
    for (int links = 0; !names.isEmpty() && links < kLinksMax;) {
        reached += u'/' + names.takeFirst();
        struct stat status = {};
        if (::lstat(QFile::encodeName(reached).constData(), &status) != 0)
            break;
        owner = status.st_uid;
        if (!S_ISLNK(status.st_mode))
            continue;
        if (owner != 0)
            break;
        names = QFileInfo(reached).symLinkTarget().split(u'/', Qt::SkipEmptyParts) + names;
        reached.clear();
        ++links;
    }
    return owner;
}

} // namespace clustd::drivers
