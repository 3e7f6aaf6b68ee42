#include "util/trusted_file.h"

#include "util/replace_file.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <cerrno>

#include <unistd.h>

namespace clustd {

Error toError(const PathFault &fault, const QString &asked, ErrorCode code)
{
    const QString path = QFile::decodeName(QByteArray::fromStdString(fault.path));
    const QString what = QString::fromStdString(fault.what());
    return {code, asked, path == QFileInfo(asked).absoluteFilePath() ? what : path + u' ' + what,
        QString::fromStdString(fault.remedy())};
}

std::expected<QByteArray, PathFault> readTrustedFile(const QString &path, qsizetype bytesMax)
{
    const auto file = openTrustedFile(QFile::encodeName(path).toStdString());
    return file ? readAll(*file, path, bytesMax) : std::unexpected(file.error());
}

std::expected<QByteArray, PathFault> readAll(
    const Descriptor &file, const QString &path, qsizetype bytesMax)
{
    constexpr qsizetype kPiece = 16384;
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
            return std::unexpected(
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
    const int number = replaceFileAt(
        folder->descriptor(), info.fileName(), bytes, {.inherit = Inherit::ModeAndOwnerOrNothing});
    if (number == 0)
        return {};
    return fail(ErrorCode::System, path, errnoText(QStringLiteral("cannot be written"), number));
}

} // namespace clustd
