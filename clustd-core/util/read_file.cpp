#include "util/read_file.h"

#include "util/descriptor.h"
#include "util/trusted_file.h"

#include <QFile>

#include <limits>

#include <fcntl.h>

namespace clustd {

QByteArray readFileOrEmpty(const QString &path)
{
    const Descriptor file(::open(QFile::encodeName(path).constData(), O_RDONLY | O_CLOEXEC));
    return readAll(file, path, std::numeric_limits<qsizetype>::max()).value_or(QByteArray());
}

QByteArray readProcFile(pid_t pid, const QByteArray &name)
{
    return readFileOrEmpty(QFile::decodeName("/proc/" + QByteArray::number(pid) + '/' + name));
}

} // namespace clustd
