#include "drivers/postgresql/server_config.h"

#include "drivers/postgresql/untrusted_files.h"
#include "drivers/processes/scoped_file_system_user.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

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
    if (!text && text.error().code == ErrorCode::Malformed)
        m_readError = text.error().what;
    else if (++m_filesReadCount > kIncludedFilesMax)
        m_readError
            = u"%1 is one of more than %2 included files"_s.arg(file).arg(kIncludedFilesMax);
    else if (text)
        parse(*text, file, depth);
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
        if (name.startsWith("include"_L1))
            handleIncludeDirective(
                name, QDir(QFileInfo(file).path()).absoluteFilePath(value), depth + 1);
        else
            m_values[name] = value;
    }
}

void ServerConfig::handleIncludeDirective(const QString &directive, const QString &path, int depth)
{
    if (!m_readError.isEmpty())
        return;
    if (directive != u"include_dir") {
        readFile(path, depth);
        return;
    }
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

} // namespace clustd::drivers
