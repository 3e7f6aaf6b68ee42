#include "drivers/postgresql/server/server_units.h"

#include "drivers/contract/system_programs.h"
#include "drivers/postgresql/config/installation_locator.h"
#include "drivers/postgresql/files/data_location.h"
#include "util/read_file.h"
#include "util/replace_file.h"
#include "util/run_to_end.h"

#include <QDir>
#include <QFile>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kAdministratorUnitDirectory = "/etc/systemd/system/"_L1;
constexpr auto kClaimedDataKey = "X-ClustdDataDirectory="_L1;
constexpr auto kClaimedRuntimeKey = "X-ClustdRuntimeDirectory="_L1;

/// The name sorts after override.conf, so that the settings take effect.
QString claimDropInPath(const QString &unit)
{
    return kAdministratorUnitDirectory + unit + u".d/zz-clustd-postgresql.conf"_s;
}

QStringList readClaimValues(const QString &unit, QLatin1StringView key)
{
    QStringList values;
    for (const QString &line :
        QString::fromUtf8(readFileOrEmpty(claimDropInPath(unit))).split(u'\n')) {
        if (line.startsWith(key))
            values += line.mid(key.size());
    }
    return values;
}

QByteArray claimDropInText(const UnitDefinition &unit, const QString &dataDirectory)
{
    QString text
        = u"# clustd runs this unit's PostgreSQL server. 'clustd leave' removes this file.\n"
          u"[Service]\nRestart=no\nRuntimeDirectoryPreserve=yes\n"_s
        + kClaimedDataKey + dataDirectory + u'\n';
    for (const QString &name : unit.value(u"RuntimeDirectory"_s).split(u' ', Qt::SkipEmptyParts))
        text += kClaimedRuntimeKey
            + u"%1 /run/%2\n"_s.arg(unit.value(u"RuntimeDirectoryMode"_s), name);
    return text.toUtf8();
}

std::optional<QString> readSystemctlOutput(const QStringList &arguments)
{
    const ProgramResult result = runToEnd(QStringList{u"systemctl"_s} + arguments,
        {.timeout = std::chrono::seconds(30), .isDetached = true});
    return result.hasSucceeded() ? std::optional(QString::fromLocal8Bit(result.output))
                                 : std::nullopt;
}

QStringList listServicesWithDropIns()
{
    QStringList units = QDir(kAdministratorUnitDirectory).entryList({u"*.service.d"_s}, QDir::Dirs);
    for (QString &unit : units)
        unit.chop(2);
    return units;
}

/// The services that the administrator has written or changed, and those of PostgreSQL's packages.
QStringList listLikelyServices()
{
    return listServicesWithDropIns()
        + QDir(kAdministratorUnitDirectory).entryList({u"*.service"_s}, QDir::Files)
        + QDir(u"/usr/lib/systemd/system"_s).entryList({u"postgres*.service"_s}, QDir::Files);
}

/// This can take seconds.
QStringList listDisabledServices()
{
    QStringList units;
    const QString files = readSystemctlOutput({u"list-unit-files"_s, u"--no-legend"_s, u"--full"_s,
                                                  u"--state=disabled"_s, u"*.service"_s})
                              .value_or(QString());
    for (const QString &line : files.split(u'\n', Qt::SkipEmptyParts))
        units += line.section(u' ', 0, 0);
    return units;
}

} // namespace

ServerUnits::ServerUnits(const PostgresqlSettings &settings)
    : m_directory(settings.dataDirectory, settings.ownerAccount)
    , m_isDebianCluster(!settings.configFileOutsideDataDirectory.isEmpty())
    // Debian's path has the form "/etc/postgresql/15/main/postgresql.conf".
    , m_packagedUnit(m_isDebianCluster
              ? u"postgresql@%1.service"_s.arg(
                  settings.configFileOutsideDataDirectory.section(u'/', 3, 4).replace(u'/', u'-'))
              : InstallationLocator::redHatSystemdUnit(settings.dataDirectory))
{
}

std::optional<QList<UnitDefinition>> ServerUnits::askSystemd(Search search) const
{
    if (m_isDebianCluster || !QFileInfo::exists(u"/run/systemd/system"_s))
        return std::nullopt;
    const QStringList claimed = listClaimedUnits();
    // systemd unloads a unit that is disabled and stopped, and then shows it only by name. It
    // refuses the name of a template.
    QStringList names = search == Search::AllUnits ? listDisabledServices() : listLikelyServices();
    names.removeIf([](const QString &name) { return name.endsWith(u"@.service"); });
    const std::optional<QString> output
        = readSystemctlOutput(QStringList{u"show"_s, u"--all"_s, UnitDefinition::propertiesOption(),
                                  u"--"_s, u"*.service"_s}
            + names);
    if (!output)
        return std::nullopt;
    const auto server
        = m_directory.isServerRunning() ? m_directory.readPostmasterInfo() : std::nullopt;
    // The key sorts the units by preference, and drops those that systemd has shown twice.
    QMap<std::pair<int, QString>, UnitDefinition> found;
    const QList<UnitDefinition> units = UnitDefinition::parseAll(*output);
    for (const UnitDefinition &unit : units) {
        const pid_t pid = unit.value(u"MainPID"_s).toInt();
        const bool isClaimed = claimed.contains(unit.name());
        const QString named = unit.dataDirectory();
        if (server && server->pid == pid)
            found.insert({0, unit.name()}, unit);
        else if (named.isEmpty() ? isClaimed || (pid == 0 && unit.name() == m_packagedUnit)
                                 : leadToSameDirectory(named, m_directory.path()))
            found.insert({isClaimed ? 1 : 2, unit.name()}, unit);
    }
    return found.values();
}

QStringList ServerUnits::listClaimedUnits() const
{
    QStringList units = listServicesWithDropIns();
    units.removeIf([this](const QString &unit) {
        return !readClaimValues(unit, kClaimedDataKey).contains(m_directory.path());
    });
    return units;
}

QStringList ServerUnits::listKnownEnabledUnits() const
{
    QStringList units = listClaimedUnits();
    if (!m_packagedUnit.isEmpty() && !units.contains(m_packagedUnit))
        units += m_packagedUnit;
    units.removeIf([](const QString &unit) { return !InstallationLocator().isUnitEnabled(unit); });
    return units;
}

bool ServerUnits::isKnownUnitEnabled() const
{
    return !listKnownEnabledUnits().isEmpty();
}

QString ServerUnits::findUnit() const
{
    const auto units = askSystemd(Search::LikelyUnits);
    return units ? units->value(0).name() : listClaimedUnits().value(0, m_packagedUnit);
}

QStringList ServerUnits::findEnabledUnits() const
{
    const auto units = askSystemd(Search::LikelyUnits);
    if (!units)
        return listKnownEnabledUnits();
    QStringList names;
    for (const UnitDefinition &unit : *units) {
        if (unit.isEnabled())
            names += unit.name();
    }
    return names;
}

Result<void> ServerUnits::claim() const
{
    auto units = askSystemd(Search::LikelyUnits);
    if (units && units->isEmpty())
        units = askSystemd(Search::AllUnits);
    if (!units || units->isEmpty())
        return {};
    for (const UnitDefinition &unit : *units) {
        // A second, idle unit stays unclaimed, so that the server later returns to the first.
        const QString state = unit.value(u"ActiveState"_s);
        if (unit.name() != units->constFirst().name() && state == u"inactive")
            continue;
        const QString path = claimDropInPath(unit.name());
        QDir().mkpath(QFileInfo(path).path());
        if (Result<void> written
            = replaceFile(path, claimDropInText(unit, m_directory.path()), {.mode = 0644});
            !written)
            return written;
        // A unit that fails for lack of data may have a restart pending, which could succeed after
        // the base backup.
        if (state == u"activating" && !m_directory.isServerRunning())
            static_cast<void>(systemctl({u"stop"_s, unit.name()}));
    }
    const Result<QString> reloaded = systemctl({u"daemon-reload"_s});
    return reloaded ? Result<void>() : fail(reloaded.error());
}

void ServerUnits::release() const
{
    QStringList units = listClaimedUnits();
    // If the data have moved since the claim, the drop-in has the previous path.
    if (units.isEmpty())
        units += findUnit();
    bool hasChanged = false;
    for (const QString &unit : std::as_const(units)) {
        const QString path = claimDropInPath(unit);
        if (!QFile::remove(path))
            continue;
        QDir().rmdir(QFileInfo(path).path());
        hasChanged = true;
    }
    if (hasChanged)
        static_cast<void>(systemctl({u"daemon-reload"_s}));
}

QMap<QString, mode_t> ServerUnits::runtimeDirectories() const
{
    QMap<QString, mode_t> modes;
    const QStringList units = listClaimedUnits();
    for (const QString &unit : units) {
        const QStringList values = readClaimValues(unit, kClaimedRuntimeKey);
        for (const QString &value : values)
            modes[value.section(u' ', 1)] = value.section(u' ', 0, 0).toUInt(nullptr, 8);
    }
    return modes;
}

} // namespace clustd::drivers
