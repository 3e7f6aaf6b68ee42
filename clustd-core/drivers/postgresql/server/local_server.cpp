#include "drivers/postgresql/server/local_server.h"

#include "drivers/postgresql/config/server_certificate.h"
#include "drivers/postgresql/config/tls_settings.h"
#include "drivers/postgresql/files/access_rules.h"
#include "drivers/postgresql/server/server_options.h"
#include "drivers/postgresql/server/server_parameters.h"
#include "drivers/postgresql/sql/psql_session.h"
#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"
#include "util/manual_path.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kControlDataTimeout = 10s;
constexpr qsizetype kStartupOutputLinesMax = 50;

/// Whether @p line reports a fatal error of the server. A client that is rejected during startup
/// also causes a FATAL line, which is ignored.
bool isFatalLogLine(const QString &line)
{
    return (line.contains("FATAL"_L1) || line.contains("PANIC"_L1))
        && !line.contains("the database system is"_L1);
}

} // namespace

LocalServer::LocalServer(Driver &driver, const Activation &activation, const Topology &topology,
    const SqlSession::Factory &newSession)
    : AlarmSource(&driver)
    , m_driver(driver)
    , m_activation(activation)
    , m_topology(topology)
    , m_dataDirectory(settings().dataDirectory, settings().ownerAccount)
    , m_dataLocation(settings(), driver.scope(), driverName())
    , m_passwordFile(settings().ownerAccount)
    , m_certificateFile(settings().ownerAccount, u".pem"_s, u"the TLS certificate"_s)
    , m_localSession(*newSession(this))
    , m_longRunningQuerySession(*newSession(this))
    , m_onlineToolRunner(this)
    , m_diskProbe(m_dataDirectory, this)
    , m_settingsMonitor(driver, m_diskProbe, this)
{
}

ChildSpec LocalServer::psqlSpec(const QString &conninfo) const
{
    return toolSpec(psqlCommand(settings().binDirectory, conninfo + u" dbname=postgres"_s));
}

void LocalServer::runPgControldata(ToolRun &runner, const ToolRun::ResultCallback &then) const
{
    runner.start(
        toolSpec({settings().binDirectory + u"/pg_controldata"_s, u"-D"_s, m_dataDirectory.path()}),
        u"pg_controldata"_s, kControlDataTimeout, then);
}

QString LocalServer::userName() const
{
    return settings().ownerAccount ? settings().ownerAccount->user : u"postgres"_s;
}

ChildSpec LocalServer::toolSpec(const QStringList &argv) const
{
    ChildSpec spec;
    spec.argv = argv;
    spec.environment = withEnvironment(forPostgresql(inheritedEnvironment()),
        commandEnvironment(
            m_driver.scope(), driverName(), {}, "check", m_activation, Duration::zero()));
    // Make the tools print English, because clustd parses their output. LANGUAGE must be cleared
    // too, because it overrides every locale except "C".
    spec.environment = withEnvironment(
        spec.environment, {"LC_ALL=C.UTF-8", "LANGUAGE=", "PGPASSWORD=" + m_topology.password});
    // Set HOME to that of the database's user, because libpq looks for certificates there.
    if (settings().ownerAccount)
        spec.environment
            = withEnvironment(spec.environment, settings().ownerAccount->environment());
    spec.account = settings().ownerAccount;
    spec.folder = "/";
    spec.isPowerless = true;
    return spec;
}

ServerConfig LocalServer::loadConfig() const
{
    ServerConfig config = readServerConfig(settings());
    if (config.skippedFileError().isEmpty())
        m_lastReadableConfig = config;
    else if (m_lastReadableConfig)
        config = *m_lastReadableConfig;
    const PostgresqlSettings usable = m_settingsMonitor.usableSettings();
    for (const auto &[name, value] : usable.serverParameters)
        config.set(name, value);
    return config;
}

QString LocalServer::readCertificateStamp(const ServerConfig &config) const
{
    if (!isSslEnabled(config))
        return {};
    QString stamp;
    for (const QString &path :
        {certificatePath(settings(), config), privateKeyPath(settings(), config)})
        stamp += path + QFileInfo(path).metadataChangeTime().toUTC().toString(Qt::ISODateWithMs);
    return stamp;
}

Result<QStringList> LocalServer::prepareTlsOptions()
{
    m_loadedCertificateStamp = readCertificateStamp(loadConfig());
    if (!usesChannelBinding(settings()))
        return QStringList();
    QStringList options{u"-c"_s, u"ssl=on"_s};
    if (isSslEnabled(loadConfig()))
        return options;
    const Result<QByteArray> pem = createSelfSignedCertificate();
    if (const Result<void> written = pem ? m_certificateFile.write(*pem) : fail(pem.error());
        !written)
        return fail(written.error());
    return options
        + QStringList{u"-c"_s, u"ssl_cert_file="_s + m_certificateFile.path(), u"-c"_s,
            u"ssl_key_file="_s + m_certificateFile.path()};
}

void LocalServer::applyParameters()
{
    m_areParametersDeferred = !describeUnreadableConfig(settings()).isEmpty();
    if (m_areParametersDeferred)
        return;
    const Result<void> written = m_dataDirectory.updateAutoConf(
        autoConfChangesForParameters(m_settingsMonitor.usableSettings()));
    if (written)
        execute(u"SELECT pg_reload_conf();"_s);
    else
        qCWarning(lcDrivers).noquote() << u"%1: %2"_s.arg(driverName(), written.error().text());
}

void LocalServer::checkConfigFiles(bool isSynchronous)
{
    if (m_diskProbe.pendingWriteAge() > 1s) // Reading the files would block this thread.
        return;
    m_settingsMonitor.scheduleTrial();
    if (!describeUnreadableConfig(settings()).isEmpty())
        return;
    const ServerConfig config = loadConfig(); // This also updates m_lastReadableConfig.
    reportAlarm(u"replay-delay-overridden"_s,
        isSynchronous && hasReplayDelay(config)
            ? control::AlarmMessage{u"recovery_min_apply_delay = %1 has no effect, because "
                                    u"replication is synchronous"_s.arg(
                                        config.value(u"recovery_min_apply_delay"_s)),
                u"remove that setting, or accept the risk of 'synchronous: false'"_s}
            : QString());
    const QString other = readDifferingDataDirectory(settings());
    reportAlarm(u"data-directory-differs"_s,
        other.isEmpty()
            ? QString()
            : control::AlarmMessage{
                u"%1 sets data_directory to %2, but clustd runs the server in %3"_s.arg(
                    settings().postgresqlConfPath(), other, m_dataDirectory.path()),
                withManualPath(u"undo that change, or follow 'Move the data to another disk' in "
                               u"/usr/share/doc/clustd/POSTGRESQL.md"_s)});
    // The preflight check reads the files, so a replica must not keep an earlier certificate.
    if (const QString stamp = readCertificateStamp(config);
        !m_activation.isOfMaster() && std::exchange(m_loadedCertificateStamp, stamp) != stamp)
        execute(u"SELECT pg_reload_conf();"_s);
    restoreParametersIfReset(isSynchronous);
}

void LocalServer::restoreParametersIfReset(bool isSynchronous)
{
    // After ALTER SYSTEM RESET ALL, a reload would end synchronous replication, so wait until its
    // setting is back.
    const ServerConfig autoConf = ServerConfig::fromText(m_dataDirectory.autoConfText());
    if ((!m_areParametersDeferred && !lacksManagedParameters(autoConf))
        || (isSynchronous && !autoConf.contains(u"synchronous_standby_names"_s)))
        return;
    if (!m_localSession.isIdle()) { // A queued ALTER SYSTEM would rewrite the file concurrently.
        query(QString(), [this, isSynchronous](const Result<QStringList> &reply) {
            if (reply)
                restoreParametersIfReset(isSynchronous);
        });
        return;
    }
    qCWarning(lcDrivers).noquote()
        << u"%1: postgresql.auto.conf lacks clustd's settings -> add them again"_s.arg(
               driverName());
    applyParameters();
}

void LocalServer::locateHbaFile()
{
    m_hbaFile = findHbaFile(settings(), loadConfig());
}

Result<bool> LocalServer::ensureRequiredHbaRules() const
{
    const PostgresqlSettings &pgSettings = settings();
    return addRequiredHbaRules(m_hbaFile, userName(),
        chooseFileEditingAccount(
            m_hbaFile, pgSettings.configFileOutsideDataDirectory, pgSettings.ownerAccount));
}

/// Restores clustd's lines in pg_hba.conf, which a configuration management tool may have replaced.
void LocalServer::restoreHbaRulesIfFileChanged()
{
    const QDateTime changedAt = QFileInfo(m_hbaFile).lastModified();
    if (m_hbaModifiedAt == changedAt)
        return;
    // The server keeps its previous rules while the file has none, but a file with only clustd's
    // rules would lock out every client. A reload would also reset the settings of an unreadable
    // postgresql.auto.conf. SettingsMonitor reports both faults.
    const Result<QByteArray> text = readHbaText(m_hbaFile, settings().ownerAccount);
    if (!text || listHbaRules(QString::fromUtf8(*text)).isEmpty()
        || !describeUnreadableConfig(settings()).isEmpty())
        return;
    m_hbaModifiedAt = changedAt;
    const Result<bool> admitted = ensureRequiredHbaRules();
    Q_EMIT alarmed(u"replicas-refused"_s,
        admitted
            ? QString()
            : control::AlarmMessage{
                u"replicas cannot connect, because clustd cannot add its access rules to %1"_s.arg(
                    admitted.error().what),
                u"add these lines at the top of that file: '%1'"_s.arg(
                    requiredHbaRules(userName()).trimmed().replace(u'\n', u" / "_s))});
    if (!admitted || !*admitted)
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 lacked the access rules for replicas -> added them again"_s.arg(
               driverName(), m_hbaFile);
    m_hbaModifiedAt = QFileInfo(m_hbaFile).lastModified();
    execute(u"SELECT pg_reload_conf();"_s);
}

/// Returns true if the disk probe's test write hangs and the WAL position @p written has stopped
/// advancing. Both are required, because the WAL still advances on a disk that is merely busy.
bool LocalServer::areWritesStalled(qint64 written)
{
    const Instant now = clusterNow();
    if (std::exchange(m_lastFlushedWalPosition, written) != written)
        m_walFlushAdvancedAt = now;
    return std::min(m_diskProbe.pendingWriteAge(), now - m_walFlushAdvancedAt)
        >= 2 * m_driver.config().timeouts.check;
}

void LocalServer::recordStartupOutput(const QString &line)
{
    m_startupOutput += line;
    if (m_startupOutput.size() > kStartupOutputLinesMax)
        m_startupOutput.removeFirst();
}

/// Returns the end of the server's log file if it has one, and otherwise its captured output.
QStringList LocalServer::recentLogLines() const
{
    constexpr qint64 kLogTailBytes = 8192;
    const QString current = QString::fromUtf8(m_dataDirectory.readFile(u"current_logfiles"_s));
    if (current.isEmpty())
        return m_startupOutput;
    const QString path = QDir(m_dataDirectory.path())
                             .absoluteFilePath(current.section(u'\n', 0, 0).section(u' ', 1));
    const Result<QByteArray> tail
        = readUntrustedFileEnd(path, settings().ownerAccount, FileEnd::Tail, kLogTailBytes);
    // The file may also have the errors of earlier runs, such as those that led to a repair.
    return QString::fromUtf8(tail.value_or(QByteArray()))
        .section(u"starting PostgreSQL "_s, -1)
        .split(u'\n', Qt::SkipEmptyParts);
}

/// Returns the last FATAL or PANIC line, which gives the reason why the server exited.
QString LocalServer::lastFatalLogLine() const
{
    const QStringList lines = recentLogLines();
    const auto reason = std::find_if(lines.rbegin(), lines.rend(), isFatalLogLine);
    return reason == lines.rend() ? QString() : *reason;
}

} // namespace clustd::drivers
