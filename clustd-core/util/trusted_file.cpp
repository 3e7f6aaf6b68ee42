#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd {

Error toError(const PathFault &fault, const QString &asked, ErrorCode code)
{
    const QString path = QFile::decodeName(QByteArray::fromStdString(fault.path));
    const QString what = QString::fromStdString(fault.what());
    return {code, asked, path == QFileInfo(asked).absoluteFilePath() ? what : path + u' ' + what,
        QString::fromStdString(fault.remedy())};
}

tl::expected<QByteArray, PathFault> readTrustedFile(const QString &path, qsizetype bytesMax)
{
    const auto file = openTrustedFile(QFile::encodeName(path).toStdString());
    return file ? readAll(*file, path, bytesMax) : tl::unexpected(file.error());
}

tl::expected<QByteArray, PathFault> readAll(
    const Descriptor &file, const QString &path, qsizetype bytesMax)
{
    constexpr qsizetype kPiece = 65536;
    QByteArray bytes;
    while (bytes.size() < bytesMax) {
        const qsizetype size = bytes.size();
        const qsizetype piece = std::min(kPiece, bytesMax - size);
        bytes.resize(size + piece);
        const ssize_t got
            = ::read(file.get(), bytes.data() + size, static_cast<std::size_t>(piece));
        const int error = errno;
        bytes.resize(size + std::max<ssize_t>(got, 0));
        if (got == 0)
            break;
        if (got < 0 && error != EINTR)
            return tl::unexpected(
                PathFault{.path = QFile::encodeName(path).toStdString(), .error = error});
    }
    return bytes;
}

Result<void> replaceTrustedFile(const QString &path, const QByteArray &bytes)
{
    const QString target = QFileInfo(path).canonicalFilePath();
    // Anybody can create a link in a sticky directory.
    if (!target.isEmpty() && target != QFileInfo(path).absoluteFilePath()) {
        if (const auto trusted = openTrustedFile(QFile::encodeName(path).toStdString()); !trusted)
            return fail(toError(trusted.error(), path, ErrorCode::System));
    }
    const QFileInfo info(target.isEmpty() ? path : target);
    const auto folder = TrustedFolder::open(QFile::encodeName(info.absolutePath()).toStdString());
    if (!folder)
        return fail(toError(folder.error(), path, ErrorCode::System));
    const QByteArray name = QFile::encodeName(info.fileName());
    // A command and the runner may replace the same file at the same time.
    const QByteArray fresh = '.' + name + '.' + QByteArray::number(::getpid()) + ".new";
    const Descriptor file = folder->createFile(fresh.constData());
    struct stat old = {};
    const bool wasThere = ::fstatat(folder->descriptor(), name.constData(), &old, 0) == 0;
    // A group that cannot be kept gets no rights.
    const bool isKept = wasThere && ::fchown(file.get(), old.st_uid, old.st_gid) == 0;
    QFile writer;
    if (file.isOpen() && (!isKept || ::fchmod(file.get(), old.st_mode & 0777U) == 0)
        && writer.open(file.get(), QIODevice::WriteOnly | QIODevice::Unbuffered)
        && writer.write(bytes) == bytes.size() && ::fsync(file.get()) == 0
        && folder->rename(fresh.constData(), name.constData()) && folder->sync())
        return {};
    const int number = errno;
    folder->remove(fresh.constData());
    return fail(ErrorCode::System, path, errnoText(QStringLiteral("cannot be written"), number));
}

} // namespace clustd
