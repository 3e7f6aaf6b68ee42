#include "drivers/postgresql/untrusted_files.h"

#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>

#include <fcntl.h>
#include <sys/stat.h>

namespace clustd::drivers {

std::optional<QByteArray> readUntrustedFile(const QString &path)
{
    const QByteArray name = QFile::encodeName(path);
    struct stat status = {};
    if (::stat(name.constData(), &status) != 0)
        return QByteArray();
    if (!S_ISREG(status.st_mode))
        return std::nullopt;
    const Descriptor file(::open(name.constData(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    const QByteArray bytes = readAll(file, path, kUntrustedFileBytesMax + 1).value_or(QByteArray());
    return bytes.size() <= kUntrustedFileBytesMax ? std::optional(bytes) : std::nullopt;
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
