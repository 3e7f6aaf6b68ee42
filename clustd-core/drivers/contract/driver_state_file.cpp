#include "drivers/contract/driver_state_file.h"

#include "util/log_categories.h"
#include "util/read_file.h"
#include "util/replace_file.h"

#include <QDir>
#include <QFile>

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
    return readFileOrEmpty(m_path);
}

Result<void> DriverStateFile::write(const QByteArray &text) const
{
    if (m_path.isEmpty())
        return {};
    const Result<void> written
        = replaceFile(followSymlink(m_path), text, {.mode = 0666, .inherit = Inherit::Mode});
    if (!written)
        return fail(ErrorCode::Storage, m_path, written.error().what,
            u"free space on the disk of the state directory, or repair that disk"_s);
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
