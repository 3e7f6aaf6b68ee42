#include "drivers/postgresql/server/settings_trial.h"

#include "drivers/postgresql/server/server_options.h"
#include "drivers/postgresql/server/server_parameters.h"
#include "drivers/postgresql/server/socket_directories.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/read_file.h"

#include <QDir>
#include <QFile>
#include <QRegularExpression>

#include <algorithm>
#include <utility>

#include <sys/sysinfo.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kSharedMemorySizeVersionMin = 15;
constexpr auto kSharedMemorySizeSetting = "shared_memory_size"_L1;

/// Checks what the trial cannot, because the running server holds these resources.
QString describeMissingResource(const ServerConfig &config, const DataDirectory &data)
{
    const QStringList sockets = listSocketDirectories(config);
    for (const QString &directory : sockets) {
        if (findReservedRuntimeDirectory(directory).isEmpty() && data.hasData()
            && !QFileInfo::exists(directory))
            return u"unix_socket_directories names %1, which does not exist"_s.arg(directory);
    }
    if (config.value(u"huge_pages"_s).toLower() == u"on" && !config.contains(u"huge_page_size"_s)
        && readFileOrEmpty(u"/proc/sys/vm/nr_hugepages"_s) == "0\n"
        && readFileOrEmpty(u"/proc/sys/vm/nr_overcommit_hugepages"_s) == "0\n")
        return u"huge_pages is on, but vm.nr_hugepages is 0"_s;
    return {};
}

/// Linux refuses a mapping that exceeds its memory and swap, unless it always overcommits.
QString describeMemoryShortage(quint64 megabytes)
{
    struct sysinfo memory = {};
    if (::sysinfo(&memory) != 0
        || readFileOrEmpty(u"/proc/sys/vm/overcommit_memory"_s).startsWith('1'))
        return {};
    const quint64 total = (quint64{memory.totalram} + memory.totalswap) * memory.mem_unit >> 20U;
    if (megabytes <= total)
        return {};
    return u"shared_buffers and other settings need %1 MB, but this machine has %2 MB"_s
        .arg(megabytes)
        .arg(total);
}

} // namespace

SettingsTrial::SettingsTrial(const PostgresqlSettings &settings, Scope scope)
    : m_owner(settings.ownerAccount)
{
    const ScopedFileSystemUser fsUser(m_owner);
    // Root's TMPDIR may be closed to the database's user.
    m_isPrepared = m_directory.emplace(u"/tmp/clustd-settings-XXXXXX"_s).isValid();
    const QString path = m_directory->path();
    const QStringList options = !m_isPrepared ? QStringList()
        : scope == Scope::Start               ? prepareStart(settings)
        : scope == Scope::AccessRules         ? prepareAccessRules(settings)
                                              : prepareParameters(settings);
    // The last value of an option counts.
    m_command.argv += settings.binDirectory + u"/postgres"_s;
    if (!m_printedSetting.isEmpty())
        m_command.argv += {u"-C"_s, m_printedSetting};
    m_command.argv += options
        + QStringList{u"-D"_s, path, u"--data_directory="_s + path, u"--lc_messages=C"_s,
            u"--log_line_prefix="_s, u"--log_error_verbosity=default"_s};
    m_command.environment
        = withEnvironment(forPostgresql(inheritedEnvironment()), {"LC_ALL=C.UTF-8", "LANGUAGE="});
    if (m_owner)
        m_command.environment = withEnvironment(m_command.environment, m_owner->environment());
    m_command.account = m_owner;
    m_command.folder = "/";
    m_command.isPowerless = true;
}

SettingsTrial::~SettingsTrial()
{
    const ScopedFileSystemUser fsUser(m_owner);
    m_directory.reset();
}

QStringList SettingsTrial::prepareParameters(const PostgresqlSettings &settings)
{
    DataDirectory::AutoConfSettings values;
    for (const auto &[name, value] : settings.serverParameters)
        values[name] = value.isNull() ? u""_s : value;
    writeFile(u"postgresql.conf"_s, {});
    writeFile(u"postgresql.auto.conf"_s, withAutoConfSettings({}, values));
    return {};
}

QStringList SettingsTrial::prepareStart(const PostgresqlSettings &settings)
{
    const DataDirectory data(settings.dataDirectory, m_owner);
    const ServerConfig config = readConfigWithParameters(settings);
    DataDirectory::AutoConfSettings changes = autoConfChangesForParameters(settings);
    changes.insert(slotSettingsForLaunch(false, config, config));
    writeFile(u"postgresql.auto.conf"_s, withAutoConfSettings(data.autoConfText(), changes));

    m_missingResource = describeMissingResource(config, data);
    imitateDataDirectory(settings);

    QStringList options = settings.serverProcessSettings.run.argv.mid(1)
        + serverCommandLineOptions(ServerStartMode::Primary, settings, config, {});
    options += u"--config_file="_s + settings.postgresqlConfPath();
    // These paths are relative to the real data directory.
    for (const auto &[name, standard] : {std::pair{u"ssl_cert_file"_s, u"server.crt"_s},
             {u"ssl_key_file"_s, u"server.key"_s}, {u"ssl_ca_file"_s, {}}, {u"ssl_crl_file"_s, {}},
             {u"ssl_crl_dir"_s, {}}, {u"ssl_dh_params_file"_s, {}}}) {
        if (const QString file = config.contains(name) ? config.value(name) : standard;
            !file.isEmpty())
            options += u"--%1=%2"_s.arg(name, QDir(data.path()).absoluteFilePath(file));
    }
    if (!config.value(u"ssl_passphrase_command"_s).isEmpty()) // It may prompt somebody.
        options += u"--ssl=off"_s;
    if (data.readControlHeader() && data.majorVersion() >= kSharedMemorySizeVersionMin) {
        m_printedSetting = kSharedMemorySizeSetting;
    } else if (data.readControlHeader()) {
        // Earlier versions end -C too soon, so they really start, without sockets and with little
        // memory.
        m_printedSetting.clear();
        options += {u"--listen_addresses="_s, u"--unix_socket_directories="_s,
            u"--shared_buffers=1MB"_s, u"--huge_pages=off"_s, u"--logging_collector=off"_s,
            u"--log_destination=stderr"_s};
    }
    return options;
}

/// A server loads its rules only after it has opened a socket. This one gets a private socket and
/// almost none of the user's settings. It exits right after loading the rules, because it has no
/// WAL.
QStringList SettingsTrial::prepareAccessRules(const PostgresqlSettings &settings)
{
    const ServerConfig config = readConfigWithParameters(settings);
    m_hbaFile = findHbaFile(settings, config);
    m_printedSetting.clear();
    imitateDataDirectory(settings);
    writeFile(u"postgresql.conf"_s, {});
    QStringList options{u"--hba_file="_s + m_hbaFile, u"--listen_addresses="_s,
        u"--unix_socket_directories="_s + m_directory->path(), u"--shared_buffers=1MB"_s,
        u"--huge_pages=off"_s, u"--dynamic_shared_memory_type=mmap"_s, u"--fsync=off"_s};
    // Since PostgreSQL 18, an oauth rule needs this setting.
    if (const QString name = u"oauth_validator_libraries"_s; config.contains(name))
        options += u"--%1=%2"_s.arg(name, config.value(name));
    return options;
}

void SettingsTrial::imitateDataDirectory(const PostgresqlSettings &settings)
{
    const DataDirectory data(settings.dataDirectory, m_owner);
    for (const QString &name : {u"base"_s, u"global"_s, u"pg_dynshmem"_s, u"pg_notify"_s})
        QDir(m_directory->path()).mkdir(name);
    for (const QString &name : {u"PG_VERSION"_s, u"global/pg_control"_s})
        writeFile(name, data.readFile(name));
}

void SettingsTrial::writeFile(const QString &name, const QByteArray &content)
{
    QFile file(m_directory->filePath(name));
    m_isPrepared = m_isPrepared && file.open(QIODevice::NewOnly)
        && file.write(content) == content.size() && file.flush();
}

std::optional<QString> SettingsTrial::readRejection(
    bool hasSucceeded, const QStringList &output) const
{
    if (!m_isPrepared)
        return std::nullopt;
    if (!m_hbaFile.isEmpty())
        return readHbaRejection(output, m_hbaFile);
    const QString text = output.join(u'\n');
    if (hasSucceeded || text.contains(u"no socket created for listening"))
        return m_missingResource.isEmpty() && m_printedSetting == kSharedMemorySizeSetting
            ? describeMemoryShortage(text.section(u'\n', -1).toULongLong())
            : m_missingResource;
    // A FATAL line that only says "contains errors" follows the LOG lines with the reasons.
    static const QRegularExpression reasonLine(
        uR"((?m)(?:(?:LOG|FATAL):  |^postgres: )(?!skipping missing)(.*)(?:\n.*(?:HINT|DETAIL):  (.*))?)"_s);
    static const QRegularExpression aboutTrial(
        u"lock file|control file|could not access the server configuration|incompatible with"_s);
    // The text is public, and a token may be part of a password.
    static const QRegularExpression token(u", near token .*"_s);

    const qsizetype fatalAt = text.indexOf(u"FATAL:  ");
    const QRegularExpressionMatch match = reasonLine.match(
        text, text.contains(u"contains errors") ? 0 : std::max<qsizetype>(fatalAt, 0));
    if (!match.hasMatch() || (fatalAt < 0 && !match.captured().startsWith(u"postgres: "))
        || text.contains(aboutTrial))
        return std::nullopt;
    QString reason = match.captured(1).remove(token).remove(m_directory->path() + u'/');
    static const QRegularExpression lineOfCopy(uR"((?<="postgresql.auto.conf") line \d+)"_s);
    reason.remove(lineOfCopy);
    return match.hasCaptured(2) ? u"%1 (%2)"_s.arg(reason, match.captured(2)) : reason;
}

std::optional<QString> readHbaRejection(const QStringList &output, const QString &hbaFile)
{
    const QString text = output.join(u'\n');
    if (!text.contains(u"FATAL:  could not load "))
        return text.contains(u"startup process") ? std::optional(QString()) : std::nullopt;
    static const QRegularExpression place(
        uR"re(^CONTEXT:  line (\d+) of configuration file "(.*)"$)re"_s);
    // A rule that cannot match, such as hostssl without SSL, is logged but accepted.
    bool isHarmless = false;
    for (const QString &line : output) {
        if (line.startsWith(u"LOG:  "))
            isHarmless
                = line.contains(u"record cannot match") || line.contains(u"skipping missing");
        else if (const auto match = place.match(line); match.hasMatch() && !isHarmless)
            return u"line %1 of %2 is invalid"_s.arg(match.captured(1), match.captured(2));
    }
    return hbaFile
        + (text.contains(u"contains no entries") ? u" has no rules"_s : u" cannot be loaded"_s);
}

} // namespace clustd::drivers
