#include "drivers/postgresql/local_database.h"

#include "drivers/contract/driver_type.h"
#include "drivers/contract/system_programs.h"
#include "drivers/postgresql/access_rules.h"
#include "drivers/postgresql/data_directory.h"
#include "drivers/postgresql/persistent_replication_state.h"
#include "drivers/postgresql/server_config.h"
#include "drivers/processes/scoped_file_system_user.h"

#include <QDirIterator>
#include <QFile>
#include <QFileInfo>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

LocalDatabase::LocalDatabase(const DriverConfig &driver, ProcessScope scope)
    : m_scope(std::move(scope))
    , m_driverName(driver.name)
    , m_settings(driver.own.as<PostgresqlSettings>())
{
    const QList<ExclusiveResource> resources = driver.type->owned(driver.own);
    for (const ExclusiveResource &resource : resources) {
        if (resource.kind == ExclusiveResource::Kind::Unit)
            m_systemdUnit = resource.name;
    }
}

QString LocalDatabase::name() const
{
    return m_settings.configFileOutsideDataDirectory.isEmpty()
        ? m_settings.dataDirectory
        : m_settings.configFileOutsideDataDirectory.section(u'/', 3, 4);
}

bool LocalDatabase::hasUserData() const
{
    // The lowest OID of an object that a user has created. PostgreSQL names the files of tables and
    // the directories of databases after OIDs.
    constexpr uint kFirstNormalObjectId = 16384;
    QDirIterator files(m_settings.dataDirectory + u"/base"_s,
        QDir::AllEntries | QDir::NoDotAndDotDot, QDirIterator::Subdirectories);
    while (files.hasNext()) {
        if (files.nextFileInfo().fileName().toUInt() >= kFirstNormalObjectId)
            return true;
    }
    return !QDir(m_settings.dataDirectory + u"/pg_tblspc"_s).isEmpty();
}

Result<void> LocalDatabase::returnControlToSystemd() const
{
    const DataDirectory dataDirectory(m_settings.dataDirectory, m_settings.ownerAccount);
    DataDirectory::AutoConfSettings autoConf{{u"synchronous_standby_names"_s, {}},
        {u"primary_conninfo"_s, {}}, {u"primary_slot_name"_s, {}}};
    // Save listen_addresses and port in postgresql.auto.conf, so that clients can still connect
    // once systemd starts the server. Until now, clustd has passed both on the command line.
    QMap<QString, QString> effective{
        {u"listen_addresses"_s, u"*"_s}, {u"port"_s, QString::number(m_settings.port)}};
    for (const auto &[name, value] : m_settings.serverParameters) {
        if (effective.contains(name.toLower()))
            effective[name.toLower()] = value.isNull() ? u""_s : value;
    }
    ServerConfig files(m_settings.postgresqlConfPath());
    files.readAutoConf(m_settings.dataDirectory);
    for (auto it = effective.cbegin(); it != effective.cend(); ++it) {
        if (files.value(it.key()) != it.value())
            autoConf[it.key()] = it.value();
    }
    Result<void> detached = dataDirectory.setStandbySignal(false);
    if (detached)
        detached = dataDirectory.updateAutoConf(autoConf);
    if (!detached)
        return detached;
    // Run the commands that change files as the database's user. As root, they could be redirected
    // to any file by a symbolic link that this user has created.
    const QStringList asOwner = m_settings.ownerAccount
        ? QStringList{u"setpriv"_s, u"--reuid=%1"_s.arg(m_settings.ownerAccount->uid),
            u"--regid=%1"_s.arg(m_settings.ownerAccount->gid), u"--clear-groups"_s}
        : QStringList();
    // Delete clustd's replication slots, which would otherwise retain WAL until the disk is full.
    QList<QStringList> commands{asOwner
        + QStringList{
            u"sh"_s, u"-c"_s, u"rm -rf \"$0\"/pg_replslot/clustd_*"_s, dataDirectory.path()}};
    const bool isDebianCluster = !m_settings.configFileOutsideDataDirectory.isEmpty();
    const QString startFile
        = QFileInfo(m_settings.configFileOutsideDataDirectory).path() + u"/start.conf"_s;
    if (isDebianCluster && QFileInfo::exists(startFile))
        commands += asOwner + QStringList{u"sed"_s, u"-i"_s, u"s/^manual/auto/"_s, startFile};
    if (!m_systemdUnit.isEmpty()) {
        commands += isDebianCluster
            ? QStringList{u"systemctl"_s, u"start"_s, m_systemdUnit}
            : QStringList{u"systemctl"_s, u"enable"_s, u"--now"_s, m_systemdUnit};
    }
    for (const QStringList &command : std::as_const(commands)) {
        if (const Result<QString> done = runProgram(command); !done)
            return fail(done.error());
    }
    if (m_systemdUnit.isEmpty() && !dataDirectory.isServerRunning())
        return fail(ErrorCode::System, name(), u"this PostgreSQL server has no systemd unit"_s,
            u"start the server yourself; it will run as a primary"_s);
    return {};
}

Result<void> LocalDatabase::waitUntilAcceptingConnections(const QString &host) const
{
    const QStringList command{m_settings.binDirectory + u"/pg_isready"_s, u"--host"_s, host,
        u"--port"_s, QString::number(m_settings.port)};
    if (waitUntil([&command] { return runProgram(command).has_value(); }, 20s))
        return {};
    return fail(ErrorCode::System, {},
        u"it accepts no connections at port %1 of %2"_s.arg(m_settings.port).arg(host),
        u"see its log and its listen_addresses"_s);
}

void LocalDatabase::resetFailedSystemdUnit() const
{
    if (m_systemdUnit.isEmpty())
        return;
    const auto hasEnded = [this] {
        const Result<QString> state
            = systemctl({u"show"_s, u"-P"_s, u"ActiveState"_s, m_systemdUnit});
        return !state || *state == u"inactive" || *state == u"failed";
    };
    static_cast<void>(waitUntil(hasEnded, 15s));
    static_cast<void>(systemctl({u"reset-failed"_s, m_systemdUnit}));
}

Result<void> LocalDatabase::setReplacementRequested(bool isRequested) const
{
    return PersistentReplicationState(m_scope, m_driverName)
        .setDataReplacementRequested(isRequested);
}

QString LocalDatabase::accessFileName() const
{
    return u"pg_hba.conf"_s;
}

std::optional<Account> LocalDatabase::accountForHbaFileAccess() const
{
    return chooseFileEditingAccount(
        m_settings.hbaFile, m_settings.configFileOutsideDataDirectory, m_settings.ownerAccount);
}

std::optional<QString> LocalDatabase::readHbaFile() const
{
    const ScopedFileSystemUser fsUser(accountForHbaFileAccess());
    QFile file(m_settings.hbaFile);
    if (!QFileInfo(file).isFile() || !file.open(QIODevice::ReadOnly))
        return std::nullopt;
    // Decode the file as Latin-1, which preserves every byte whatever the real encoding is.
    return QString::fromLatin1(file.readAll());
}

QStringList LocalDatabase::clientAccessRules() const
{
    const QStringList rules = selfContainedHbaRules(readHbaFile().value_or(QString()));
    // Omit the two rules that clustd adds at the top of pg_hba.conf. Assume that both are present
    // if the file's second rule matches clustd's second rule. The first rule cannot be compared,
    // because it contains a user name that varies.
    const QStringList clustdRules = selfContainedHbaRules(requiredHbaRules(u"postgres"_s));
    return rules.value(clustdRules.size() - 1) == clustdRules.last() ? rules.mid(clustdRules.size())
                                                                     : rules;
}

QStringList LocalDatabase::missingAccessRules(const QStringList &rules) const
{
    const std::optional<QString> text = readHbaFile();
    if (!text || m_settings.hbaFile.startsWith(m_settings.dataDirectory + u'/'))
        return {};
    return mergeHbaRules(*text, rules).addedRules;
}

Result<void> LocalDatabase::addAccessRules(const QStringList &rules) const
{
    const std::optional<QString> before = readHbaFile();
    if (!before || missingAccessRules(rules).isEmpty())
        return {};
    const QByteArray text = mergeHbaRules(*before, rules).fileContent.toLatin1();
    return replaceHbaFile(m_settings.hbaFile, text, accountForHbaFileAccess());
}

} // namespace clustd::drivers
