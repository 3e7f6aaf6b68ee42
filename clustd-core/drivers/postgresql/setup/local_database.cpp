#include "drivers/postgresql/setup/local_database.h"

#include "drivers/contract/type_provisioning.h"
#include "drivers/postgresql/config/tls_settings.h"
#include "drivers/postgresql/files/access_rules.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/setup/listen_addresses.h"
#include "drivers/postgresql/setup/network_exposure.h"

#include <QDirIterator>
#include <QFileInfo>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

LocalDatabase::LocalDatabase(const DriverConfig &driver, ProcessScope scope)
    : m_scope(std::move(scope))
    , m_driverName(driver.name)
    , m_settings(driver.own.as<PostgresqlSettings>())
{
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
    const Result<QByteArray> text = readHbaText(m_settings.hbaFile, accountForHbaFileAccess());
    if (!text)
        return std::nullopt;
    // Decode the file as Latin-1, which preserves every byte whatever the real encoding is.
    return QString::fromLatin1(*text);
}

QStringList LocalDatabase::clientAccessRules() const
{
    const QStringList rules = selfContainedHbaRules(QString::fromLatin1(
        withoutClustdLoginRejection(readHbaFile().value_or(QString()).toLatin1())));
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

QString LocalDatabase::readLastServerOptions() const
{
    const DataDirectory data(m_settings.dataDirectory, m_settings.ownerAccount);
    return QString::fromLocal8Bit(data.readFile(u"postmaster.opts"_s));
}

QString LocalDatabase::configYamlKeepingAddresses() const
{
    const std::optional<QString> chosen = findOverriddenListenAddresses(
        m_settings, readServerConfig(m_settings), readLastServerOptions());
    if (!chosen)
        return {};
    return u"    parameters:\n      listen_addresses: %1  # must cover every machine and the virtual IP\n"_s
        .arg(yamlQuoted(chosen->simplified()));
}

QList<AccessChange> LocalDatabase::findAccessChanges(const QStringList &clusterRules) const
{
    QList<AccessChange> changes;
    const QString effective = listenAddressesUnderClustd(m_settings);
    if (const std::optional<QString> chosen = findOverriddenListenAddresses(
            m_settings, readServerConfig(m_settings), readLastServerOptions());
        chosen && addsWildcardAddress(effective, *chosen))
        changes += AccessChange{kListenOnAllOption,
            u"the cluster's listen_addresses = '%1' would open the port on interfaces that '%2' "
            u"excludes here"_s.arg(effective, *chosen)};
    if (!needsSelfSignedCertificate(m_settings, readConfigWithParameters(m_settings)))
        return changes;
    QStringList rules = tlsDependentHbaRules(readHbaFile().value_or(QString()));
    rules.removeIf([&clusterRules](const QString &rule) { return clusterRules.contains(rule); });
    // An authentication option, which follows the address and the method, may be a password.
    for (QString &rule : rules)
        rule = rule.section(u' ', 0, 4);
    if (!rules.isEmpty())
        changes += AccessChange{kActivateTlsRulesOption,
            u"replication turns TLS on, which changes whom these rules of %1 admit: '%2'"_s.arg(
                m_settings.hbaFile, rules.join(u"', '"_s))};
    return changes;
}

QList<Finding> LocalDatabase::examineExposure(const ExposureContext &context) const
{
    const ServerConfig files = readServerConfig(m_settings);
    const Finding rules{u"access"_s, Health::Ok,
        u"clustd opens port %1 to the network. Its rules precede yours in pg_hba.conf: the role "
        u"clustd may log in from any host with its password, and the user %2 locally without one"_s
            .arg(QString::number(m_settings.port),
                m_settings.ownerAccount ? m_settings.ownerAccount->user : u"postgres"_s),
        {}};
    return QList<Finding>{rules}
    + examineListenAddresses(m_settings, files, readLastServerOptions())
        + examineListenCoverage(m_settings, context)
        + examineServerCertificate(
            m_settings, readConfigWithParameters(m_settings), context.ownHost)
        + examineReplicationEncryption(
            m_settings, files, probeTlsSupport(context.peers, m_settings.port));
}

Result<bool> LocalDatabase::rejectClusterLogin() const
{
    const std::optional<QString> before = readHbaFile();
    if (!before && QFileInfo::exists(m_settings.hbaFile))
        return fail(ErrorCode::System, m_settings.hbaFile, u"cannot be read"_s);
    const std::optional<QByteArray> text
        = withClustdLoginRejected(before.value_or(QString()).toLatin1());
    if (!text)
        return false;
    const Result<void> written
        = replaceHbaFile(m_settings.hbaFile, *text, accountForHbaFileAccess());
    return written ? Result<bool>(true) : fail(written.error());
}

} // namespace clustd::drivers
