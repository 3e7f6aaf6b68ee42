#include "drivers/contract/driver_state_file.h"

#include "util/descriptor.h"
#include "util/log_categories.h"

#include <QDir>
#include <QFileInfo>
#include <QSaveFile>

#include <cerrno>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

DriverStateFile::DriverStateFile(
    const ProcessScope &scope, const QString &driver, const QString &what)
    : m_path(scope.place.isEmpty() || scope.place.endsWith(kTrialRunPlaceSuffix)
            ? QString()
            : u"%1/%2.%3"_s.arg(scope.place, driver, what))
{
}

bool DriverStateFile::exists() const
{
    return QFile::exists(m_path);
}

QByteArray DriverStateFile::readAll() const
{
    QFile file(m_path);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
}

Result<void> DriverStateFile::write(const QByteArray &text) const
{
    if (m_path.isEmpty())
        return {};
    const auto failure = [this](const QString &reason) {
        return fail(ErrorCode::Storage, m_path, u"cannot be written: "_s + reason,
            u"free space on the disk of the state directory, or repair that disk"_s);
    };
    QSaveFile file(m_path);
    if (!file.open(QIODevice::WriteOnly) || file.write(text) != text.size() || !file.flush())
        return failure(file.errorString());
    // QSaveFile::commit() also syncs the file, but ignores a failure.
    if (::fsync(file.handle()) != 0)
        return failure(qt_error_string(errno));
    if (!file.commit())
        return failure(file.errorString());
    // Sync the directory too, so that the file's name survives a crash. EINVAL means that the file
    // system cannot sync directories.
    const QByteArray directoryPath = QFile::encodeName(QFileInfo(m_path).path());
    const Descriptor directory(
        ::open(directoryPath.constData(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory.isOpen() || (::fsync(directory.get()) != 0 && errno != EINVAL))
        return failure(qt_error_string(errno));
    return {};
}

void DriverStateFile::writeOrWarn(const QByteArray &text) const
{
    if (const Result<void> written = write(text); !written)
        qCWarning(lcDrivers).noquote() << written.error().text();
}

void DriverStateFile::remove() const
{
    QFile::remove(m_path);
}

void DriverStateFile::moveToNewDriverName(
    const ProcessScope &scope, const QString &from, const QString &to)
{
    if (scope.place.isEmpty())
        return;
    // The suffixes of clustd's own files, which share the directory with the drivers' state files.
    // Skip them when renaming a driver's files, even if their base name equals the driver's name.
    static const QStringList others{u"json"_s, u"jsonl"_s, u"foreign"_s};
    QDir directory(scope.place);
    for (const QString &name : directory.entryList({from + u".*"_s}, QDir::Files)) {
        const QString what = name.mid(from.size() + 1);
        if (what.contains(u'.') || others.contains(what))
            continue;
        directory.remove(to + u'.' + what);
        directory.rename(name, to + u'.' + what);
    }
}

} // namespace clustd::drivers
