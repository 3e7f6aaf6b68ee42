#include "provisioning/local_database.h"

#include "drivers/contract/driver_type.h"
#include "drivers/postgresql/copy_memory.h"
#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/server_config.h"
#include "drivers/processes/file_rights.h"
#include "provisioning/access_rules.h"
#include "provisioning/programs.h"

#include <QDirIterator>
#include <QFileInfo>
#include <QSaveFile>

#include <unistd.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

std::optional<LocalDatabase> LocalDatabase::of(const config::Config &config)
{
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.type->name() != u"postgresql")
            continue;
        LocalDatabase database;
        database.m_scope = config::scopeOf(config);
        database.m_driver = driver.name;
        database.m_settings = driver.own.as<drivers::PostgresqlSettings>();
        for (const drivers::ExclusiveResource &owned : driver.type->owned(driver.own)) {
            if (owned.kind == drivers::ExclusiveResource::Kind::Unit)
                database.m_unit = owned.name;
        }
        return database;
    }
    return std::nullopt;
}

QString LocalDatabase::name() const
{
    return m_settings.configFile.isEmpty() ? m_settings.dataFolder
                                           : m_settings.configFile.section(u'/', 3, 4);
}

bool LocalDatabase::isUsed() const
{
    constexpr uint kFirstOfUsers = 16384; // FirstNormalObjectId; files are called by their number
    QDirIterator files(m_settings.dataFolder + u"/base"_s, QDir::AllEntries | QDir::NoDotAndDotDot,
        QDirIterator::Subdirectories);
    while (files.hasNext()) {
        if (files.nextFileInfo().fileName().toUInt() >= kFirstOfUsers)
            return true;
    }
    return !QDir(m_settings.dataFolder + u"/pg_tblspc"_s).isEmpty();
}

Result<void> LocalDatabase::giveBack() const
{
    const drivers::DataFolder folder(m_settings.dataFolder, m_settings.owner);
    drivers::DataFolder::Own own{{u"synchronous_standby_names"_s, {}}, {u"primary_conninfo"_s, {}},
        {u"primary_slot_name"_s, {}}};
    // clustd has passed these two on the command line, and clients depend on them.
    QMap<QString, QString> effective{
        {u"listen_addresses"_s, u"*"_s}, {u"port"_s, QString::number(m_settings.port)}};
    for (const auto &[name, value] : m_settings.parameters) {
        if (effective.contains(name.toLower()))
            effective[name.toLower()] = value.isNull() ? u""_s : value;
    }
    drivers::ServerConfig files(m_settings.fileOfServer());
    files.readOwnOf(m_settings.dataFolder);
    for (auto it = effective.cbegin(); it != effective.cend(); ++it) {
        if (files.value(it.key()) != it.value())
            own[it.key()] = it.value();
    }
    Result<void> alone = folder.setStandby(false);
    if (alone)
        alone = folder.setOwn(own);
    if (!alone)
        return alone;
    // In folders of the owner, with his rights. Slots that nobody reads would fill the disk.
    const QStringList asOwner = m_settings.owner
        ? QStringList{u"setpriv"_s, u"--reuid=%1"_s.arg(m_settings.owner->uid),
            u"--regid=%1"_s.arg(m_settings.owner->gid), u"--clear-groups"_s}
        : QStringList();
    QList<QStringList> commands{asOwner
        + QStringList{u"sh"_s, u"-c"_s, u"rm -rf \"$0\"/pg_replslot/clustd_*"_s, folder.path()}};
    const bool isOfDebian = !m_settings.configFile.isEmpty();
    const QString startFile = QFileInfo(m_settings.configFile).path() + u"/start.conf"_s;
    if (isOfDebian && QFileInfo::exists(startFile))
        commands += asOwner + QStringList{u"sed"_s, u"-i"_s, u"s/^manual/auto/"_s, startFile};
    if (!m_unit.isEmpty()) {
        commands += isOfDebian ? QStringList{u"systemctl"_s, u"start"_s, m_unit}
                               : QStringList{u"systemctl"_s, u"enable"_s, u"--now"_s, m_unit};
    }
    for (const QStringList &command : std::as_const(commands)) {
        if (const Result<QString> done = runProgram(command); !done)
            return fail(done.error());
    }
    if (m_unit.isEmpty() && !folder.isServed())
        return fail(ErrorCode::System, name(), u"no unit of the system starts it"_s,
            u"start it yourself; it is a primary"_s);
    return {};
}

Result<void> LocalDatabase::awaitConnections(const QString &host) const
{
    const QStringList command{m_settings.programs + u"/pg_isready"_s, u"--host"_s, host,
        u"--port"_s, QString::number(m_settings.port)};
    if (waitUntil([&command] { return runProgram(command).has_value(); }, 20s))
        return {};
    return fail(ErrorCode::System, {},
        u"it accepts no connections at port %1 of %2"_s.arg(m_settings.port).arg(host),
        u"see its log and its listen_addresses"_s);
}

void LocalDatabase::resetSystemUnit() const
{
    if (m_unit.isEmpty())
        return;
    const auto hasEnded = [this] {
        const Result<QString> state = systemctl({u"show"_s, u"-P"_s, u"ActiveState"_s, m_unit});
        return !state || *state == u"inactive" || *state == u"failed";
    };
    static_cast<void>(waitUntil(hasEnded, 15s));
    static_cast<void>(systemctl({u"reset-failed"_s, m_unit}));
}

void LocalDatabase::requestReplacement() const
{
    drivers::CopyMemory(m_scope, m_driver).setReplacementAsked(true);
}

void LocalDatabase::cancelReplacement() const
{
    drivers::CopyMemory(m_scope, m_driver).setReplacementAsked(false);
}

std::optional<drivers::Account> LocalDatabase::accessFileKeeper() const
{
    return drivers::keeperOfFile(m_settings.hbaFile, m_settings.configFile, m_settings.owner);
}

std::optional<QString> LocalDatabase::readAccessFile() const
{
    const drivers::FileRights rights(accessFileKeeper());
    QFile file(m_settings.hbaFile);
    if (!QFileInfo(file).isFile() || !file.open(QIODevice::ReadOnly))
        return std::nullopt;
    // Latin-1 keeps every byte, whatever the encoding is.
    return QString::fromLatin1(file.readAll());
}

QStringList LocalDatabase::accessRules() const
{
    const QStringList rules = portableRules(readAccessFile().value_or(QString()));
    // The second of clustd's two rules does not depend on the owner.
    const QStringList ofClustd = portableRules(drivers::accessLines(u"postgres"_s));
    return rules.value(ofClustd.size() - 1) == ofClustd.last() ? rules.mid(ofClustd.size()) : rules;
}

QStringList LocalDatabase::missingAccessRules(const QStringList &rules) const
{
    const std::optional<QString> text = readAccessFile();
    if (!text || m_settings.hbaFile.startsWith(m_settings.dataFolder + u'/'))
        return {};
    return mergeRules(*text, rules).added;
}

Result<void> LocalDatabase::addAccessRules(const QStringList &rules) const
{
    const std::optional<QString> before = readAccessFile();
    if (!before || missingAccessRules(rules).isEmpty())
        return {};
    const QByteArray text = mergeRules(*before, rules).text.toLatin1();
    const std::optional<drivers::Account> keeper = accessFileKeeper();
    const drivers::FileRights rights(keeper);
    const QFileInfo present(QFileInfo(m_settings.hbaFile).canonicalFilePath());
    QSaveFile file(present.filePath());
    // A keeper other than root may be unable to give the file away, and then owns it.
    if (!file.open(QIODevice::WriteOnly)
        || (::fchown(file.handle(), present.ownerId(), present.groupId()) != 0 && !keeper)
        || file.write(text) != text.size() || !file.commit())
        return fail(
            ErrorCode::System, m_settings.hbaFile, u"cannot be written: "_s + file.errorString());
    return {};
}

} // namespace clustd::provisioning
