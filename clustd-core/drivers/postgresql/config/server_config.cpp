#include "drivers/postgresql/config/server_config.h"

#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/descriptor.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

#include <cerrno>

#include <fcntl.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kIncludeDepthMax = 10; ///< The same limit as PostgreSQL's.
constexpr int kIncludedFilesMax = 100;

/// Decodes the escapes in a quoted value of postgresql.conf.
QString unescapeConfigValue(QString text)
{
    return text.replace(u"''"_s, u"'"_s).replace(u"\\'"_s, u"'"_s).replace(u"\\\\"_s, u"\\"_s);
}

} // namespace

int ServerConfig::intValue(const QString &name, int defaultValue) const
{
    bool isNumber = false;
    const int found = value(name).toInt(&isNumber);
    return isNumber ? found : defaultValue;
}

void ServerConfig::readFile(const QString &file, int depth)
{
    if (depth > kIncludeDepthMax || !m_readError.isEmpty())
        return;
    const Result<QByteArray> text = readUntrustedFile(file, m_user);
    if (!text && m_skippedFileError.isEmpty())
        m_skippedFileError = text.error().what;
    if (!text && text.error().code == ErrorCode::Malformed)
        m_readError = text.error().what;
    else if (++m_filesReadCount > kIncludedFilesMax)
        m_readError
            = u"%1 is one of more than %2 included files"_s.arg(file).arg(kIncludedFilesMax);
    else if (text)
        parse(*text, file, depth);
}

void ServerConfig::readRequiredFile(const QString &file, int depth)
{
    checkCanOpen(file, O_PATH);
    readFile(file, depth);
}

void ServerConfig::checkCanOpen(const QString &path, int flags)
{
    const ScopedFileSystemUser fsUser(m_user);
    const QByteArray name = QFile::encodeName(path);
    const Descriptor file(::open(name.constData(), flags | O_CLOEXEC));
    if (const int error = errno; !file.isOpen() && m_skippedFileError.isEmpty())
        m_skippedFileError = u"%1: %2"_s.arg(path, qt_error_string(error));
}

ServerConfig ServerConfig::fromText(const QByteArray &text)
{
    ServerConfig config;
    config.parse(text, {}, kIncludeDepthMax);
    return config;
}

void ServerConfig::parse(const QByteArray &text, const QString &file, int depth)
{
    static const QRegularExpression form(
        u"^\\s*([\\w.]+)\\s*=?\\s*(?:'((?:[^'\\\\]|''|\\\\.)*)'|([^\\s#']+))"_s);
    m_textHash = qHash(text, m_textHash);
    for (const QByteArray &line : text.split('\n')) {
        const QRegularExpressionMatch match = form.match(QString::fromUtf8(line));
        if (!match.hasMatch())
            continue;
        const QString name = match.captured(1).toLower();
        const QString value
            = match.hasCaptured(3) ? match.captured(3) : unescapeConfigValue(match.captured(2));
        if (name == u"include" || name == u"include_if_exists" || name == u"include_dir")
            handleIncludeDirective(
                name, QDir(QFileInfo(file).path()).absoluteFilePath(value), depth + 1);
        else
            m_values[name] = value;
    }
}

void ServerConfig::handleIncludeDirective(const QString &directive, const QString &path, int depth)
{
    if (depth > kIncludeDepthMax || !m_readError.isEmpty())
        return;
    if (directive == u"include")
        return readRequiredFile(path, depth);
    if (directive == u"include_if_exists")
        return readFile(path, depth);
    checkCanOpen(path + u"/."_s, O_RDONLY | O_DIRECTORY);
    const ScopedFileSystemUser fsUser(m_user);
    // PostgreSQL reads the files in C locale order. QDir already omits names that begin with a dot.
    QStringList names = QDir(path).entryList({u"*.conf"_s}, QDir::Files, QDir::NoSort);
    names.sort();
    for (const QString &name : names)
        readFile(path + u'/' + name, depth);
}

ServerConfig readServerConfig(const PostgresqlSettings &settings)
{
    ServerConfig config(settings.postgresqlConfPath(), settings.ownerAccount);
    config.readAutoConf(settings.dataDirectory);
    return config;
}

ServerConfig readConfigWithParameters(const PostgresqlSettings &settings)
{
    ServerConfig config = readServerConfig(settings);
    for (const auto &[name, value] : settings.serverParameters)
        config.set(name, value);
    return config;
}

QString describeUnreadableConfig(const PostgresqlSettings &settings)
{
    if (settings.configFileOutsideDataDirectory.isEmpty()
        && !QFileInfo::exists(settings.dataDirectory + u"/global/pg_control"_s))
        return {};
    return readServerConfig(settings).skippedFileError();
}

QString findHbaFile(const PostgresqlSettings &settings, const ServerConfig &config)
{
    const QDir directory(settings.dataDirectory);
    QString named = config.value(u"hba_file"_s);
    if (named.isEmpty())
        named = directory.exists(u"pg_hba.conf"_s) ? u"pg_hba.conf"_s : settings.hbaFile;
    return directory.absoluteFilePath(named);
}

} // namespace clustd::drivers
