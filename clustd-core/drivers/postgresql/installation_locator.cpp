#include "drivers/postgresql/installation_locator.h"

#include "drivers/postgresql/untrusted_files.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

int InstallationLocator::detectMajorVersion(const QString &dataFolder) const
{
    const QByteArray version
        = readUntrustedFile(m_pathPrefix + dataFolder + u"/PG_VERSION"_s).value_or(QByteArray());
    return version.isEmpty() ? dataFolder.section(u'/', -2, -2).toInt() : version.trimmed().toInt();
}

QMap<int, QString> InstallationLocator::binDirectoriesByVersion() const
{
    QMap<int, QString> found;
    const auto add = [this, &found](const QString &folder, const QString &before) {
        const QStringList names
            = QDir(m_pathPrefix + folder).entryList({before + u"[0-9]*"_s}, QDir::Dirs);
        for (const QString &name : names)
            found.insert(name.sliced(before.size()).toInt(), folder + u'/' + name + u"/bin"_s);
    };
    add(u"/usr/lib/postgresql"_s, {});
    add(u"/usr"_s, u"pgsql-"_s);
    return found;
}

QString InstallationLocator::findBinDirectory(const QString &dataFolder) const
{
    const int version = detectMajorVersion(dataFolder);
    const QMap<int, QString> all = binDirectoriesByVersion();
    if (all.contains(version))
        return all.value(version);
    if (version == 0 && !all.isEmpty())
        return all.last();
    // Red Hat's own packages install only one version, in /usr/bin.
    if (QFileInfo(m_pathPrefix + u"/usr/bin/postgres"_s).isExecutable())
        return u"/usr/bin"_s;
    return u"/usr/lib/postgresql/%1/bin"_s.arg(version);
}

QString InstallationLocator::redHatSystemdUnit(const QString &dataFolder)
{
    static const QRegularExpression form(u"^/var/lib/pgsql/(?:(\\d+)/)?data$"_s);
    const QRegularExpressionMatch match = form.match(dataFolder);
    if (!match.hasMatch())
        return {};
    const QString version = match.captured(1);
    return version.isEmpty() ? u"postgresql.service"_s : u"postgresql-%1.service"_s.arg(version);
}

bool InstallationLocator::isUnitEnabled(const QString &unit) const
{
    return QFileInfo(m_pathPrefix + u"/etc/systemd/system/multi-user.target.wants/"_s + unit)
        .isSymLink();
}

} // namespace clustd::drivers
