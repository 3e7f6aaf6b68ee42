#include "drivers/postgresql/config/installation_locator.h"

#include "drivers/postgresql/config/untrusted_files.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

int InstallationLocator::detectMajorVersion(
    const QString &dataDirectory, const std::optional<Account> &owner) const
{
    const QString file = m_fileSystemRoot + dataDirectory + u"/PG_VERSION"_s;
    const QByteArray version = readUntrustedFile(file, owner).value_or(QByteArray());
    return version.isEmpty() ? dataDirectory.section(u'/', -2, -2).toInt()
                             : version.trimmed().toInt();
}

QMap<int, QString> InstallationLocator::binDirectoriesByVersion() const
{
    QMap<int, QString> found;
    const auto add = [this, &found](const QString &directory, const QString &before) {
        const QStringList names
            = QDir(m_fileSystemRoot + directory).entryList({before + u"[0-9]*"_s}, QDir::Dirs);
        for (const QString &name : names)
            found.insert(name.sliced(before.size()).toInt(), directory + u'/' + name + u"/bin"_s);
    };
    add(u"/usr/lib/postgresql"_s, {});
    add(u"/usr"_s, u"pgsql-"_s);
    return found;
}

QString InstallationLocator::findBinDirectory(
    const QString &dataDirectory, const std::optional<Account> &owner) const
{
    const int version = detectMajorVersion(dataDirectory, owner);
    const QMap<int, QString> all = binDirectoriesByVersion();
    if (all.contains(version))
        return all.value(version);
    if (version == 0 && !all.isEmpty())
        return all.last();
    // Red Hat's own packages install only one version, in /usr/bin.
    if (QFileInfo(m_fileSystemRoot + u"/usr/bin/postgres"_s).isExecutable())
        return u"/usr/bin"_s;
    return u"/usr/lib/postgresql/%1/bin"_s.arg(version);
}

QString InstallationLocator::redHatSystemdUnit(const QString &dataDirectory)
{
    static const QRegularExpression form(u"^/var/lib/pgsql/(?:(\\d+)/)?data$"_s);
    const QRegularExpressionMatch match = form.match(dataDirectory);
    if (!match.hasMatch())
        return {};
    const QString version = match.captured(1);
    return version.isEmpty() ? u"postgresql.service"_s : u"postgresql-%1.service"_s.arg(version);
}

bool InstallationLocator::isUnitEnabled(const QString &unit) const
{
    return QFileInfo(m_fileSystemRoot + u"/etc/systemd/system/multi-user.target.wants/"_s + unit)
        .isSymLink();
}

} // namespace clustd::drivers
