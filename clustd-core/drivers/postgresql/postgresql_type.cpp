#include "drivers/contract/builtin_types.h"
#include "drivers/contract/service_files.h"
#include "drivers/contract/service_validation.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/contract/unstated_risk.h"
#include "drivers/postgresql/config/installation_locator.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/postgresql/config/wal_archive_directories.h"
#include "drivers/postgresql/files/data_location.h"
#include "drivers/postgresql/files/database_entries.h"
#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/server/server_units.h"
#include "drivers/postgresql/server/settings_validator.h"
#include "drivers/postgresql/setup/network_exposure.h"
#include "drivers/postgresql/setup/postgresql_provisioning.h"
#include "drivers/postgresql/sql/psql_session.h"
#include "drivers/processes/fence_command.h"
#include "drivers/processes/read_commands.h"
#include "util/manual_path.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <limits>

#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr quint64 kDefaultMaxLagBytes = 16ULL << 20U;
constexpr int kDefaultServerPort = 5432;
/// The settings that `parameters` must not contain, because clustd's guarantees depend on them.
const QStringList kReservedParameters{u"synchronous_standby_names"_s, u"primary_conninfo"_s,
    u"recovery_target_timeline"_s, u"lc_messages"_s, u"port"_s, u"data_directory"_s,
    u"config_file"_s};

/// Reads a size in PostgreSQL's notation, such as "16MB".
std::optional<quint64> readByteSize(const yaml::Section &section, const QString &key)
{
    const std::optional<QString> text = section.text(key);
    if (!text)
        return std::nullopt;
    static const QRegularExpression form(
        u"^(\\d{1,12})\\s*(B|kB|MB|GB|TB)?$"_s, QRegularExpression::CaseInsensitiveOption);
    const QRegularExpressionMatch match = form.match(*text);
    const QString unit = match.captured(2).toUpper();
    const int steps = unit.isEmpty() || unit == u"B" ? 0
        : unit == u"KB"                              ? 1
        : unit == u"MB"                              ? 2
        : unit == u"GB"                              ? 3
                                                     : 4;
    const quint64 count = match.captured(1).toULongLong();
    const auto shift = unsigned(10 * steps);
    if (match.hasMatch() && count <= quint64(std::numeric_limits<qint64>::max()) >> shift)
        return count << shift;
    section.fault(key, u"'%1' is not a size"_s.arg(*text), u"write it as '16MB'"_s);
    return std::nullopt;
}

/// Warns if @p text contains a password, and returns @p text unchanged.
QString warnIfContainsPassword(const yaml::Section &section, const QString &text)
{
    if (text.contains("sslpassword"_L1))
        section.warn(u"connection"_s,
            u"has a password, which every user of this machine can read in 'ps'"_s,
            u"use a key without one, which only the database's user can read"_s);
    return text;
}

/// Reads the extra libpq options, and rejects those that clustd sets itself.
QString readConnectionOptions(const yaml::Section &section)
{
    QString text = section.text(u"connection"_s).value_or(QString()).trimmed();
    static const QRegularExpression form(u"^(\\w+ ?= ?('([^'\\\\]|\\\\.)*'|[^' ]+)( |$))*$"_s);
    static const QRegularExpression reservedOptions(
        u"(^| )(host|hostaddr|port|user|dbname|passfile|password|application_name|options) ?="_s);
    if (!form.match(text).hasMatch())
        section.fault(u"connection"_s, u"is not of the form 'name=value ...'"_s,
            u"write it as 'sslmode=verify-full sslrootcert=/etc/ssl/db-ca.pem'"_s);
    else if (const auto match = reservedOptions.match(text); match.hasMatch())
        section.fault(u"connection"_s, match.captured(2) + u" is set by clustd"_s, u"remove it"_s);
    else
        return warnIfContainsPassword(section, text);
    return {};
}

/// Many sets of recommended settings repeat this default of clustd. It stays on the server's
/// command line then, because another command line means a restart.
bool enablesWalLogHints(const QString &name, const QString &value)
{
    return name.compare(u"wal_log_hints", Qt::CaseInsensitive) == 0
        && QStringList{u"on"_s, u"true"_s, u"yes"_s, u"1"_s}.contains(value, Qt::CaseInsensitive);
}

/// Reads postgresql.conf for the paths and the port. A file that only root can read counts too, so
/// that the server starts in the right directory once the file's permissions have been corrected.
ServerConfig readConfigForPaths(const PostgresqlSettings &settings)
{
    const QString file = settings.postgresqlConfPath();
    ServerConfig config(file, settings.ownerAccount);
    if (config.settingNames().isEmpty() && !config.skippedFileError().isEmpty()
        && findUserControllingPath(file) == 0)
        config.readText(readFileIfOnlyRootWrites(file), file);
    return config;
}

class PostgresqlType final : public DriverType,
                             public ValidatedByService,
                             public ReadsServiceFiles,
                             public HasKnownRisks
{
public:
    [[nodiscard]] QString name() const override { return u"postgresql"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"a PostgreSQL server: primary on the master, replicas elsewhere"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {
            {u"cluster"_s, u"`VERSION/NAME`"_s, u"none"_s,
                u"the Debian database cluster, as `pg_lsclusters` shows it, such as `15/main`"_s},
            {u"data_dir"_s, u"path"_s, u"as in `postgresql.conf`"_s,
                u"the data directory; use it instead of `cluster` on other distributions"_s},
            {u"bin_dir"_s, u"path"_s, u"found from the version"_s,
                u"with `data_dir`: the directory that contains the `postgres` program"_s},
            {u"port"_s, u"number"_s, u"as in `postgresql.conf`, or 5432"_s,
                u"the server's port, which must be the same on all machines"_s},
            {u"synchronous"_s, u"`true`, `false`"_s, u"true"_s,
                u"whether a commit waits for replicas, so that a failover loses none; takes effect once three machines vote"_s},
            {u"max_lag"_s, u"size"_s, u"16MB"_s,
                u"with `synchronous: false`: the maximum replication lag at which a replica is still promoted automatically"_s},
            {u"accept_unlogged_loss"_s, u"`true`, `false`"_s, u"false"_s,
                u"whether a planned move may empty unlogged tables and reset unlogged sequences"_s},
            {u"accept_slot_loss"_s, u"`true`, `false`"_s, u"false"_s,
                u"whether a planned move may lose logical slots that lack the failover option"_s},
            {u"parameters"_s, u"names with values"_s, u"none"_s,
                u"PostgreSQL settings for all machines; they override `postgresql.conf`"_s},
            {u"connection"_s, u"`name=value ...`"_s, u"required in a new cluster"_s,
                u"additional libpq connection parameters for replication; `channel_binding` also turns TLS on"_s},
            {u"copy"_s, u"command"_s, u"`pg_basebackup`"_s,
                u"creates a replica's data in `$CLUSTD_DATA_DIR`, for example from a backup"_s}};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        PostgresqlSettings pgSettings;
        readServerPaths(section, pgSettings);
        ServerConfig config = readConfigForPaths(pgSettings);
        config.readAutoConf(pgSettings.dataDirectory);
        const QString hbaFile = config.value(u"hba_file"_s);
        // By default, pg_hba.conf is in the data directory. If Debian's pg_createcluster has not
        // run yet, use the directory under /etc/postgresql in which it will create pg_hba.conf.
        const QDir directory(pgSettings.missingConfigFileError().isEmpty()
                ? pgSettings.dataDirectory
                : QFileInfo(pgSettings.configFileOutsideDataDirectory).path());
        pgSettings.hbaFile
            = directory.absoluteFilePath(hbaFile.isEmpty() ? u"pg_hba.conf"_s : hbaFile);
        pgSettings.port = quint16(section.integer(u"port"_s, 1, 65535)
                                      .value_or(config.intValue(u"port"_s, kDefaultServerPort)));
        const std::optional<bool> isSynchronous
            = section.choice<bool>(u"synchronous"_s, {{u"true"_s, true}, {u"false"_s, false}});
        pgSettings.isSynchronous = isSynchronous.value_or(true);
        pgSettings.isModeImplied = !isSynchronous;
        pgSettings.maxLagBytes = readByteSize(section, u"max_lag"_s).value_or(kDefaultMaxLagBytes);
        const auto isAccepted = [&section](const QString &key) {
            return section.choice<bool>(key, {{u"true"_s, true}, {u"false"_s, false}})
                .value_or(false);
        };
        pgSettings.acceptedLosses = {.unloggedData = isAccepted(u"accept_unlogged_loss"_s),
            .logicalSlots = isAccepted(u"accept_slot_loss"_s)};
        const yaml::Section parameters = yaml::Section::ofAnyKeys(
            section.find(u"parameters"_s), section.path(u"parameters"_s), reading);
        const QStringList keys = parameters.keys();
        for (const QString &key : keys) {
            pgSettings.serverParameters.emplace_back(key, parameters.text(key).value_or(QString()));
            if (kReservedParameters.contains(key, Qt::CaseInsensitive))
                parameters.fault(key, u"is set by clustd"_s, u"remove it"_s);
        }
        pgSettings.extraConninfo = readConnectionOptions(section);
        pgSettings.customCloneCommand = readCommand(section, u"copy"_s, reading);
        pgSettings.serverProcessSettings = buildExecSettings(pgSettings);
        return Settings(pgSettings);
    }

    /// Returns this driver type's defaults. The start and stop timeouts are long, because a large
    /// database needs time for crash recovery and for its shutdown checkpoint.
    [[nodiscard]] Advice advice(const Settings & /*own*/) const override
    {
        Advice advice;
        advice.timeouts.start = std::chrono::minutes(5);
        advice.timeouts.stop = std::chrono::minutes(1);
        advice.suspends = true;
        return advice;
    }

    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &settings) const override
    {
        const auto &pgSettings = settings.as<PostgresqlSettings>();
        const QString key
            = pgSettings.configFileOutsideDataDirectory.isEmpty() ? u"data_dir"_s : u"cluster"_s;
        QList<ExclusiveResource> resources{ownedPath(pgSettings.dataDirectory, key),
            {ExclusiveResource::Kind::Port, QString::number(pgSettings.port), u"port"_s}};
        if (const QString unit = ServerUnits(pgSettings).packagedUnit(); !unit.isEmpty())
            resources += ExclusiveResource{ExclusiveResource::Kind::Unit, unit, key};
        return resources;
    }

    /// Compares two configurations while ignoring `parameters`, which are applied to the running
    /// server, and `copy` and the accepted losses, which are read when they are needed.
    [[nodiscard]] bool isSameService(
        const Settings &running, const Settings &reloaded) const override
    {
        auto old = running.as<PostgresqlSettings>();
        const auto &now = reloaded.as<PostgresqlSettings>();
        old.isModeImplied = now.isModeImplied;
        old.serverParameters = now.serverParameters;
        old.customCloneCommand = now.customCloneCommand;
        old.acceptedLosses = now.acceptedLosses;
        return old == now;
    }

    [[nodiscard]] bool isPromotable(const Settings & /*own*/) const override { return true; }
    [[nodiscard]] std::optional<DataKept> data(const Settings &pgSettings) const override
    {
        const auto &settings = pgSettings.as<PostgresqlSettings>();
        return DataKept{settings.isSynchronous, settings.maxLagBytes, true, true,
            settings.isModeImplied, settings.acceptedLosses};
    }

    [[nodiscard]] QString suspensionObstacle(const Settings & /*own*/) const override { return {}; }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        return driver.own.as<PostgresqlSettings>().dataDirectory;
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        const auto &pgSettings = driver.own.as<PostgresqlSettings>();
        const auto finding = [&](Health health, const QString &what, const QString &remedy = {}) {
            return Finding{u"driver"_s, health, driver.name + u": "_s + what, remedy};
        };
        for (const char *program : {"postgres", "psql", "pg_basebackup", "pg_rewind"}) {
            const QString path = pgSettings.binDirectory + u'/' + QString::fromLatin1(program);
            if (!QFileInfo(path).isExecutable())
                return {finding(
                    Health::Fault, path + u" is missing"_s, installationRemedy(pgSettings))};
        }
        const DataDirectory directory(pgSettings.dataDirectory, pgSettings.ownerAccount);
        if (const Result<void> accessible = checkIsAccessible(directory); !accessible)
            return {finding(Health::Fault, accessible.error().what, accessible.error().remedy)};
        if (const PathError missing = pgSettings.pathValidationError(); !missing.isEmpty())
            return {finding(Health::Fault, missing.what, missing.remedy)};
        if (const QString why = readServerConfig(pgSettings).readError(); !why.isEmpty())
            return {finding(Health::Fault, why,
                u"correct the includes of "_s + pgSettings.postgresqlConfPath())};
        if (const Result<void> checked
            = DataLocation(pgSettings, scope, driver.name).checkNotStale();
            !checked)
            return {finding(Health::Fault, checked.error().what, checked.error().remedy)};
        // A running driver reports this itself, and notices sooner when a volume is mounted.
        if (const bool isDriverRunning = scope.isInRunner && !scope.isReadOnly;
            !isDriverRunning && !directory.hasData()) {
            if (const Result<void> checked = checkIsDatabaseOrEmpty(directory); !checked)
                return {finding(Health::Fault, checked.error().what, checked.error().remedy)};
        }
        if (QList<Finding> enabled = examineUnits(driver, scope); !enabled.isEmpty())
            return enabled;
        for (const QString &path : pathsNeedingWriteAccess(pgSettings)) {
            if (!QFileInfo::exists(path)
                || ::access(QFile::encodeName(path).constData(), W_OK) == 0)
                continue;
            const QString what = u"%1 cannot be written to by clustd"_s.arg(path);
            if (errno == EROFS && !path.startsWith(u"/var/lib/postgresql/"_s)
                && !path.startsWith(u"/var/lib/pgsql/"_s)
                && !path.startsWith(u"/etc/postgresql/"_s))
                return {finding(Health::Fault, what, writeAccessRemedy(path))};
            return {finding(Health::Fault, what,
                withManualPath(u"under systemd, add the drop-in postgresql.conf to clustd's unit "
                               u"(/usr/share/doc/clustd/SYSTEMD.md)"_s))};
        }
        // The commands report the certificate with the server's exposure.
        if (scope.isInRunner && directory.hasData()
            && describeUnreadableConfig(pgSettings).isEmpty()) {
            if (const std::optional<Finding> obstacle
                = findTlsObstacle(pgSettings, readConfigWithParameters(pgSettings), scope.host))
                return {finding(Health::Fault, obstacle->what, obstacle->remedy)};
        }
        QList<Finding> found{
            finding(Health::Ok, u"PostgreSQL is installed in "_s + pgSettings.binDirectory)};
        // Patroni leaves this file in the directory whose configuration it uses.
        const QString patroniMark = u"/postgresql.base.conf"_s;
        if (const QString used = pgSettings.postgresqlConfPath();
            QFileInfo::exists(directory.path() + patroniMark)
            && !QFileInfo::exists(QFileInfo(used).path() + patroniMark))
            found += finding(Health::Warning,
                u"the server uses %1, but Patroni used the configuration in %2"_s.arg(
                    used, directory.path()),
                withManualPath(u"compare the two, including pg_hba.conf and archive_command "
                               u"(/usr/share/doc/clustd/PATRONI.md)"_s));
        // The runner ignores warnings, so it need not search the directory.
        if (const QString entry = scope.isInRunner ? QString() : directory.findUnreadableEntry();
            !entry.isEmpty())
            found += finding(Health::Warning,
                u"the database's user cannot read %1, so no replica can be created from this machine"_s
                    .arg(entry),
                u"move it out of the data directory, or give it to that user with chown"_s);
        if (!scope.isInRunner && directory.isServerRunning()) {
            if (const StartFault fault = awaitStartFault(pgSettings); !fault.what.isEmpty())
                found += finding(Health::Warning,
                    u"PostgreSQL would not start again: "_s + fault.what, fault.remedy);
        }
        const QStringList backups
            = walArchiveDirectories(readArchiveCommand(pgSettings), pgSettings.ownerAccount);
        for (const QString &path : backups) {
            // An archive directory that is read-only is only a warning, because a primary that
            // cannot archive WAL is better than no primary.
            if (::access(QFile::encodeName(path).constData(), W_OK) != 0 && errno == EROFS)
                found += finding(Health::Warning,
                    u"the program of archive_command cannot write to %1 under clustd"_s.arg(path),
                    writeAccessRemedy(path));
        }
        return found;
    }

    [[nodiscard]] QList<UnstatedRisk> unstatedRisks(
        const DriverConfig &driver, const StatedChoices & /*stated*/) const override
    {
        if (!driver.own.as<PostgresqlSettings>().extraConninfo.isEmpty())
            return {};
        return {{.key = u"connection"_s,
            .subject = {},
            .what = u"has no 'connection', so replication verifies no server, and is unencrypted "
                    u"while ssl is off"_s,
            .choice = u"add 'connection: sslmode=require channel_binding=require' to the driver, "
                      u"or 'connection: sslmode=prefer' to accept the risk"_s,
            .safeSteps = withManualPath(
                u"upgrade all machines, apply 'connection: channel_binding=prefer', and require "
                u"TLS only once 'clustd doctor' passes everywhere; each change restarts the "
                u"servers (see 'Encrypt replication' in /usr/share/doc/clustd/SECURITY.md)"_s)}};
    }

    [[nodiscard]] QList<Error> findRejectedValues(const DriverConfig &driver) const override
    {
        return findRejectedParameters(driver.own.as<PostgresqlSettings>());
    }

    [[nodiscard]] std::optional<Error> findRestartObstacle(
        const DriverConfig &running, const DriverConfig &reloaded) const override
    {
        const auto &old = running.own.as<PostgresqlSettings>();
        if (!DataDirectory(old.dataDirectory, old.ownerAccount).isServerRunning())
            return std::nullopt;
        const StartFault fault = awaitStartFault(reloaded.own.as<PostgresqlSettings>());
        if (fault.what.isEmpty())
            return std::nullopt;
        return Error{ErrorCode::Config, {},
            u"the change restarts PostgreSQL, which would not start again: "_s + fault.what,
            fault.remedy};
    }

    [[nodiscard]] QStringList resolvedValues(const DriverConfig &driver) const override
    {
        const auto &settings = driver.own.as<PostgresqlSettings>();
        return {settings.dataDirectory, settings.binDirectory, settings.hbaFile,
            QString::number(settings.port)};
    }

    void setResolvedValues(DriverConfig &driver, const QStringList &values) const override
    {
        auto settings = driver.own.as<PostgresqlSettings>();
        settings.dataDirectory = values.value(0);
        settings.binDirectory = values.value(1);
        settings.hbaFile = values.value(2);
        settings.port = values.value(3).toUShort();
        settings.serverProcessSettings = buildExecSettings(settings);
        driver.own = Settings(settings);
    }

    void keepUnreadableValues(DriverConfig &reloaded, const DriverConfig &previous) const override
    {
        auto settings = reloaded.own.as<PostgresqlSettings>();
        const auto &before = previous.own.as<PostgresqlSettings>();
        if (settings.postgresqlConfPath() != before.postgresqlConfPath()
            || readServerConfig(settings).skippedFileError().isEmpty())
            return;
        settings.dataDirectory = before.dataDirectory;
        settings.hbaFile = before.hbaFile;
        // Until there are data, the owner may still change, as when PostgreSQL is installed.
        if (DataDirectory(before.dataDirectory, before.ownerAccount).majorVersion() != 0)
            settings.ownerAccount = before.ownerAccount;
        if (!reloaded.written.contains(u"port"_s))
            settings.port = before.port;
        settings.serverProcessSettings = buildExecSettings(settings);
        reloaded.own = Settings(settings);
    }

    [[nodiscard]] const TypeProvisioning &provisioning() const override
    {
        return postgresqlProvisioning();
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<PostgresqlDriver>(
            driver, scope, [](QObject *parent) { return new PsqlSession(parent); });
    }

    [[nodiscard]] bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope &scope, const Activation & /*activation*/) const override
    {
        return addCgroup(plan, driver, scope);
    }

private:
    static QString writeAccessRemedy(const QString &path)
    {
        return u"run 'systemctl edit clustd', add the lines '[Service]' and 'ReadWritePaths=%1', "
               u"and "
               u"restart clustd"_s.arg(path);
    }

    static QString installationRemedy(const PostgresqlSettings &pgSettings)
    {
        if (pgSettings.configFileOutsideDataDirectory.isEmpty())
            return u"install PostgreSQL's server package, or set the driver's bin_dir"_s;
        if (QFileInfo::exists(u"/etc/debian_version"_s) && !QFileInfo::exists(u"/var/lib/pgsql"_s))
            return u"install PostgreSQL, such as with apt-get install postgresql"_s;
        return u"only Debian's packages have clusters named VERSION/NAME. Give the data directory, "
               u"such as /var/lib/pgsql/%1/data, to --postgresql or as the driver's data_dir"_s.arg(
                   pgSettings.configFileOutsideDataDirectory.section(u'/', 3, 3));
    }

    /// Returns a fault for each unit that starts the server at boot.
    static QList<Finding> examineUnits(const DriverConfig &driver, const ProcessScope &scope)
    {
        const ServerUnits units(driver.own.as<PostgresqlSettings>());
        // The runner's frequent checks do not search for units. One that an earlier release has
        // left enabled everywhere would otherwise leave an upgraded cluster without a master.
        if (scope.isInRunner && !units.isKnownUnitEnabled())
            return {};
        const QStringList enabled = units.findEnabledUnits();
        QList<Finding> faults;
        faults.reserve(enabled.size());
        for (const QString &unit : enabled)
            faults += Finding{.subject = u"driver"_s,
                .health = Health::Fault,
                .what
                = u"%1: %2 is enabled: systemd starts the server at boot, whoever is master"_s.arg(
                    driver.name, unit),
                .remedy = u"run 'systemctl disable %1' on every machine"_s.arg(unit),
                .enabledUnit = unit};
        return faults;
    }

    static QString readArchiveCommand(const PostgresqlSettings &pgSettings)
    {
        return readConfigWithParameters(pgSettings).value(u"archive_command"_s);
    }

    /// The paths that must be writable: the data directory, pg_hba.conf, the WAL directory, the
    /// tablespaces, and the directory that archive_command names.
    static QStringList pathsNeedingWriteAccess(const PostgresqlSettings &pgSettings)
    {
        QStringList paths{QFileInfo::exists(pgSettings.dataDirectory)
                ? pgSettings.dataDirectory
                : QFileInfo(pgSettings.dataDirectory).path(),
            pgSettings.hbaFile,
            QFileInfo(pgSettings.dataDirectory + u"/pg_wal"_s).canonicalFilePath()};
        const QFileInfoList spaces = QDir(pgSettings.dataDirectory + u"/pg_tblspc"_s)
                                         .entryInfoList(QDir::Dirs | QDir::NoDotAndDotDot);
        for (const QFileInfo &space : spaces)
            paths += space.canonicalFilePath();
        static const QRegularExpression path(u"(?:^|[\\s\"'=])(/[^\\s\"';|&]+)/%f"_s);
        if (const auto match = path.match(readArchiveCommand(pgSettings)); match.hasMatch())
            paths += match.captured(1);
        paths.removeAll(QString());
        return paths;
    }

    static void readServerPaths(const yaml::Section &section, PostgresqlSettings &pgSettings)
    {
        const std::optional<QString> cluster = section.text(u"cluster"_s);
        if (const auto directory = section.filePath(u"data_dir"_s); directory && !cluster) {
            pgSettings.dataDirectory = QDir::cleanPath(*directory);
            pgSettings.ownerAccount
                = findServerAccount(findUserControllingPath(pgSettings.dataDirectory));
            pgSettings.binDirectory = section.filePath(u"bin_dir"_s).value_or(QString());
            if (pgSettings.binDirectory.isEmpty())
                pgSettings.binDirectory = InstallationLocator().findBinDirectory(
                    pgSettings.dataDirectory, pgSettings.ownerAccount);
            return;
        }
        static const QRegularExpression form(u"^(\\d{2})/([\\w.-]+)$"_s);
        const QRegularExpressionMatch match = form.match(cluster.value_or(QString()));
        if (!match.hasMatch()) {
            if (!cluster && (section.has(u"cluster"_s) || section.isInDoubt(u"cluster"_s)))
                return; // The error in this key has already been reported.
            section.fault(u"cluster"_s,
                cluster ? u"'%1' is not a cluster"_s.arg(*cluster) : u"is missing"_s,
                u"write it as pg_lsclusters shows it: '15/main'; or give data_dir"_s);
            return;
        }
        const QString directory = u"/%1/%2"_s.arg(match.captured(1), match.captured(2));
        pgSettings.configFileOutsideDataDirectory
            = u"/etc/postgresql"_s + directory + u"/postgresql.conf"_s;
        pgSettings.binDirectory = u"/usr/lib/postgresql/%1/bin"_s.arg(match.captured(1));
        const QString &file = pgSettings.configFileOutsideDataDirectory;
        const auto dataDirectoryIn = [&directory](const ServerConfig &config) {
            const QString named = config.value(u"data_directory"_s);
            return named.isEmpty() ? u"/var/lib/postgresql"_s + directory : named;
        };
        // The server runs as the owner of postgresql.conf, who can make it run any command anyway.
        // If that is root, it runs as the owner of the directory that this file itself names. An
        // included file must not choose the user, because somebody else may have written it.
        uid_t owner = findUserControllingPath(file);
        if (owner == 0)
            owner = findUserControllingPath(
                dataDirectoryIn(ServerConfig::fromText(readFileIfOnlyRootWrites(file))));
        pgSettings.ownerAccount = findServerAccount(owner);
        pgSettings.dataDirectory = dataDirectoryIn(readConfigForPaths(pgSettings));
    }

    /// Returns the account of @p owner, or `postgres` in place of root. Returns std::nullopt if
    /// this process cannot switch users, or if the account does not exist, as on a witness.
    static std::optional<Account> findServerAccount(uid_t owner)
    {
        if (::geteuid() != 0)
            return std::nullopt;
        const Result<Account> account
            = findAccount(owner == 0 ? u"postgres"_s : QString::number(owner), {});
        return account ? std::optional(*account) : std::nullopt;
    }

    static ExecSettings buildExecSettings(const PostgresqlSettings &pgSettings)
    {
        // Defaults that replication needs, unless `parameters` sets them. They are passed on the
        // command line, which overrides all of PostgreSQL's configuration files.
        Environment parameters{{u"listen_addresses"_s, u"*"_s}, {u"wal_log_hints"_s, u"on"_s},
            // With PostgreSQL's default of 5 s, replicas would reconnect late after a switchover,
            // and synchronous commits would block until then.
            {u"wal_retrieve_retry_interval"_s, u"100ms"_s}};
        // Up to PostgreSQL 14, keep the statistics files in the data directory. Debian's
        // configuration puts them in a directory under /run that only pg_ctlcluster creates.
        constexpr int kFirstWithoutStatsFiles = 15;
        if (!pgSettings.configFileOutsideDataDirectory.isEmpty()
            && pgSettings.configFileOutsideDataDirectory.section(u'/', 3, 3).toInt()
                < kFirstWithoutStatsFiles)
            parameters.emplace_back(u"stats_temp_directory"_s, u"pg_stat_tmp"_s);
        std::erase_if(parameters, [&pgSettings](const auto &usual) {
            return std::any_of(pgSettings.serverParameters.begin(),
                pgSettings.serverParameters.end(), [&](const auto &one) {
                    return one.first.compare(usual.first, Qt::CaseInsensitive) == 0
                        && !enablesWalLogHints(one.first, one.second);
                });
        });
        parameters.emplace_back(u"lc_messages"_s, u"C"_s); // clustd parses the server's messages.
        if (!pgSettings.configFileOutsideDataDirectory.isEmpty())
            parameters.emplace_back(u"config_file"_s, pgSettings.configFileOutsideDataDirectory);
        parameters.emplace_back(u"port"_s, QString::number(pgSettings.port));
        ExecSettings server;
        server.run.argv
            = {pgSettings.binDirectory + u"/postgres"_s, u"-D"_s, pgSettings.dataDirectory};
        for (const auto &[name, value] : parameters)
            server.run.argv += {u"-c"_s, name + u'=' + value};
        server.account = pgSettings.ownerAccount;
        // SIGINT requests a fast shutdown, which ends all sessions and sends the remaining WAL to
        // the replicas.
        server.stopSignal = SIGINT;
        return server;
    }
};

} // namespace

const DriverType *postgresqlType()
{
    static const PostgresqlType type;
    return &type;
}

} // namespace clustd::drivers
