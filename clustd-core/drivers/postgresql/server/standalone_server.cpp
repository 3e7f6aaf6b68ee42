#include "drivers/postgresql/server/standalone_server.h"

#include "drivers/contract/system_programs.h"
#include "drivers/contract/type_provisioning.h"
#include "drivers/postgresql/config/server_certificate.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/config/tls_settings.h"
#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/postgresql/server/server_units.h"
#include "drivers/postgresql/server/socket_directories.h"
#include "drivers/postgresql/sql/psql_session.h"
#include "drivers/postgresql/sql/replica_slot_queries.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/read_file.h"
#include "util/replace_file.h"

#include <QFileInfo>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// This limit must be shorter than that of runProgram().
constexpr std::chrono::seconds kStandaloneStartTimeout = 180s;

/// Returns the system service whose main process is @p pid; empty if there is none.
QString serviceWithMainProcess(pid_t pid)
{
    static const QRegularExpression service(uR"((?m)/(\w[^/\n]*\.service)$)"_s);
    const QString unit
        = service.match(QString::fromUtf8(readFileOrEmpty(u"/proc/%1/cgroup"_s.arg(pid))))
              .captured(1);
    const bool isMain = !unit.isEmpty()
        && systemctl({u"show"_s, u"-P"_s, u"MainPID"_s, unit}).value_or(QString()).toInt() == pid;
    return isMain ? unit : QString();
}

} // namespace

StandaloneServer::StandaloneServer(const DriverConfig &driver)
    : m_settings(driver.own.as<PostgresqlSettings>())
    , m_directory(m_settings.dataDirectory, m_settings.ownerAccount)
    , m_systemdUnit(ServerUnits(m_settings).findUnit())
{
}

QJsonObject StandaloneServer::captureState() const
{
    const auto read = [this](const QString &path) {
        return QString::fromLocal8Bit(
            readUntrustedFile(path, m_settings.ownerAccount).value_or(""));
    };
    QJsonObject state;
    static const QRegularExpression notAutomatic(uR"((?m)^\s*(manual|disabled))"_s);
    if (!startConfPath().isEmpty() && !read(startConfPath()).contains(notAutomatic))
        state[u"auto_start"_s] = true;
    if (!m_directory.hasStandbySignal())
        state[u"primary"_s] = true;
    const auto server = m_directory.readPostmasterInfo();
    if (!server || !m_directory.isServerRunning())
        return state;
    state[u"running"_s] = true;
    state[u"unit"_s] = serviceWithMainProcess(server->pid);
    // The file has the program, followed by its arguments in double quotes.
    state[u"options"_s] = read(m_directory.path() + u"/postmaster.opts"_s)
                              .section(u" \""_s, 1, -1, QString::SectionIncludeLeadingSep)
                              .trimmed();
    if (const QFileInfo log(u"/proc/%1/fd/2"_s.arg(server->pid)); log.isFile())
        state[u"log"_s] = log.symLinkTarget();
    return state;
}

Result<QString> StandaloneServer::restoreState(const QJsonObject &state) const
{
    const bool wasPrimary = state[u"primary"_s].toBool();
    if (const auto reset = wasPrimary ? m_directory.setStandbySignal(false) : Result<void>();
        !reset)
        return fail(reset.error());
    const bool wasRunning = state[u"running"_s].toBool();
    Result<QString> started;
    if (wasRunning && !waitUntilSettled()) {
        const QString unit = state[u"unit"_s].toString();
        started = unit.isEmpty() ? startWithPgCtl(state) : systemctl({u"restart"_s, unit});
        // A simple unit counts as started before the server has written postmaster.pid.
        if (started
            && !(waitUntil([this] { return m_directory.isServerRunning(); }, 10s)
                && waitUntilSettled()))
            started = fail(ErrorCode::System, {}, u"the server has exited"_s, u"see its log"_s);
    }
    const Result<QString> enabled
        = state[u"auto_start"_s].toBool() ? enableDebianAutoStart() : QString();
    if (!started || !enabled)
        return started ? enabled : started;
    return restoredServiceText(wasRunning)
        + (wasPrimary
                ? QString()
                : u". It was a replica, and clustd may have promoted it: check standby.signal and primary_conninfo"_s);
}

Result<void> StandaloneServer::startAsPrimary() const
{
    DataDirectory::AutoConfSettings autoConf{{u"synchronous_standby_names"_s, {}},
        {u"primary_conninfo"_s, {}}, {u"primary_slot_name"_s, {}}};
    // Save listen_addresses and port in postgresql.auto.conf, so that clients can still connect
    // once it runs without clustd. Until now, clustd has passed both on the command line.
    QMap<QString, QString> effective{
        {u"listen_addresses"_s, u"*"_s}, {u"port"_s, QString::number(m_settings.port)}};
    for (const auto &[name, value] : m_settings.serverParameters) {
        if (effective.contains(name.toLower()))
            effective[name.toLower()] = value.isNull() ? u""_s : value;
    }
    const ServerConfig files = readServerConfig(m_settings);
    for (auto it = effective.cbegin(); it != effective.cend(); ++it) {
        if (files.value(it.key()) != it.value())
            autoConf[it.key()] = it.value();
    }
    // Subscribers would wait for ever for the slots that are deleted below.
    if (const QString name = u"synchronized_standby_slots"_s;
        queries::namesOnlyReplicaSlots(files.value(name)))
        autoConf[name] = QString();
    // Clients may have come to require TLS, so the server gets a lasting certificate.
    if (needsSelfSignedCertificate(m_settings, files)) {
        const QString name = u"clustd.pem"_s;
        const Result<QByteArray> pem = createSelfSignedCertificate();
        const ScopedFileSystemUser fsUser(m_settings.ownerAccount);
        if (Result<void> written
            = pem ? replaceFile(m_directory.path() + u'/' + name, *pem) : fail(pem.error());
            !written)
            return written;
        autoConf.insert(
            {{u"ssl"_s, u"on"_s}, {u"ssl_cert_file"_s, name}, {u"ssl_key_file"_s, name}});
    }
    Result<void> detached = m_directory.setStandbySignal(false);
    if (detached)
        detached = m_directory.updateAutoConf(autoConf);
    if (!detached)
        return detached;
    // Delete clustd's replication slots, which would otherwise retain WAL until the disk is full.
    Result<QString> done = runAsOwner(
        {u"sh"_s, u"-c"_s, u"rm -rf \"$0\"/pg_replslot/clustd_*"_s, m_directory.path()});
    if (done)
        done = enableDebianAutoStart();
    if (!done)
        return fail(done.error());
    // A unit with RemainAfterExit= is still active, so a start would have no effect.
    if (hasSystemdUnit() && startConfPath().isEmpty() && !m_directory.isServerRunning())
        static_cast<void>(systemctl({u"stop"_s, m_systemdUnit}));
    if (!hasSystemdUnit())
        done = startWithPgCtl();
    else if (startConfPath().isEmpty())
        done = systemctl({u"enable"_s, u"--now"_s, m_systemdUnit});
    else
        done = systemctl({u"start"_s, m_systemdUnit});
    return done ? Result<void>() : fail(done.error());
}

Result<void> StandaloneServer::disableClustdRole() const
{
    const bool isRunning
        = waitUntil([this] { return m_directory.isServerRunning(); }, 10s) && waitUntilSettled();
    const auto server = m_directory.readPostmasterInfo();
    if (!isRunning || !server)
        return fail(ErrorCode::System, {}, u"the server is not running"_s);
    if (server->socketDirectory.isEmpty())
        return fail(ErrorCode::System, {}, u"the server has no Unix socket"_s);
    const QStringList environment{u"env"_s, u"PGHOST="_s + server->socketDirectory};
    const QString connection
        = u"port=%1 dbname=postgres user='%2'"_s.arg(QString::number(server->port),
            m_settings.ownerAccount ? m_settings.ownerAccount->user : u"postgres"_s);
    const QStringList statements{u"--set=ON_ERROR_STOP=1"_s, u"--output=/dev/null"_s,
        u"--command=SELECT pg_reload_conf()"_s,
        u"--command=DO $$BEGIN IF to_regrole('clustd') IS NOT NULL AND user <> 'clustd' THEN "
        u"ALTER ROLE clustd NOLOGIN PASSWORD NULL; END IF; END$$"_s,
        u"--command=SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
        u"WHERE usename = 'clustd' AND pid <> pg_backend_pid()"_s};
    const Result<QString> done
        = runAsOwner(environment + psqlCommand(m_settings.binDirectory, connection) + statements);
    // The long command line would hide psql's message.
    return done ? Result<void>()
                : fail(ErrorCode::System, {}, done.error().what.section(u"' failed: "_s, 1));
}

Result<void> StandaloneServer::waitUntilAcceptingConnections(const QString &host) const
{
    const QStringList command{m_settings.binDirectory + u"/pg_isready"_s, u"--host"_s, host,
        u"--port"_s, QString::number(m_settings.port)};
    if (waitUntil([&command] { return runProgram(command).has_value(); }, 20s))
        return {};
    return fail(ErrorCode::System, {},
        u"it accepts no connections at port %1 of %2"_s.arg(m_settings.port).arg(host),
        u"see its log and its listen_addresses"_s);
}

void StandaloneServer::resetFailedSystemdUnit() const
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

Result<QString> StandaloneServer::runAsOwner(const QStringList &command) const
{
    const std::optional<Account> &owner = m_settings.ownerAccount;
    if (!owner)
        return runProgram(command);
    return runProgram(QStringList{u"setpriv"_s, u"--reuid=%1"_s.arg(owner->uid),
                          u"--regid=%1"_s.arg(owner->gid), u"--init-groups"_s, u"--reset-env"_s}
        + command);
}

QString StandaloneServer::startConfPath() const
{
    const QString &file = m_settings.configFileOutsideDataDirectory;
    return file.isEmpty() ? QString() : QFileInfo(file).path() + u"/start.conf"_s;
}

Result<QString> StandaloneServer::enableDebianAutoStart() const
{
    if (!QFileInfo::exists(startConfPath()))
        return {};
    return runAsOwner({u"sed"_s, u"-i"_s, u"s/^manual/auto/"_s, startConfPath()});
}

Result<QString> StandaloneServer::startWithPgCtl(const QJsonObject &state) const
{
    if (m_directory.isServerRunning())
        return {};
    createSocketDirectories(m_settings, readServerConfig(m_settings));
    QString log = state[u"log"_s].toString();
    if (log.isEmpty() || !runAsOwner({u"test"_s, u"-w"_s, log}))
        log = m_directory.path() + u"/postmaster.log"_s;
    // A relative data directory referred to a working directory that is no longer known.
    static const QRegularExpression relativeDirectory(uR"("-D" "[^/"][^"]*")"_s);
    // A previous clustd has removed the certificate that it passed to the server.
    static const QRegularExpression temporaryCertificate(
        uR"re("-c" "ssl=on"( "-c" "ssl_\w+_file=[^"]*/clustd-\w+\.pem"){2})re"_s);
    const Result<QString> started = runAsOwner({m_settings.binDirectory + u"/pg_ctl"_s, u"start"_s,
        u"--silent"_s, u"--timeout=%1"_s.arg(kStandaloneStartTimeout.count()),
        u"--pgdata="_s + QFileInfo(m_settings.postgresqlConfPath()).path(), u"--log="_s + log,
        u"--options="_s
            + state[u"options"_s]
                  .toString()
                  .remove(relativeDirectory)
                  .remove(temporaryCertificate)});
    return started ? started : fail(ErrorCode::System, {}, started.error().what, u"see "_s + log);
}

bool StandaloneServer::waitUntilSettled() const
{
    const auto isSettled = [this] {
        const auto server = m_directory.readPostmasterInfo();
        return !server || server->isAcceptingConnections || !m_directory.isServerRunning();
    };
    static_cast<void>(waitUntil(isSettled, kStandaloneStartTimeout));
    return m_directory.isServerRunning();
}

} // namespace clustd::drivers
