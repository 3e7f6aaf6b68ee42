#include "drivers/postgresql/config/wal_archive_directories.h"

#include "drivers/postgresql/config/untrusted_files.h"

#include <QDir>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QString concatenateFiles(const QStringList &paths, const std::optional<Account> &user)
{
    QString text;
    for (const QString &path : paths)
        text += QString::fromUtf8(readUntrustedFile(path, user).value_or(QByteArray())) + u'\n';
    return text;
}

QStringList allRegexCaptures(const QString &text, const QString &pattern)
{
    QStringList found;
    const QRegularExpression form(pattern, QRegularExpression::MultilineOption);
    for (const QRegularExpressionMatch &match : form.globalMatch(text))
        found += match.captured(1);
    return found;
}

/// Returns pgBackRest's log, spool, lock and local repository directories. They are read from
/// @p command and from pgBackRest's configuration files, which use the same option names.
QStringList pgbackrestDirectories(
    const QString &command, const std::optional<Account> &user, const QString &root)
{
    QStringList files = allRegexCaptures(command, u"--config[= ](/\\S+)"_s);
    if (files.isEmpty())
        files = {root + u"/etc/pgbackrest/pgbackrest.conf"_s, root + u"/etc/pgbackrest.conf"_s};
    const QDir more(root + u"/etc/pgbackrest/conf.d"_s);
    const QStringList names = more.entryList({u"*.conf"_s}, QDir::Files);
    for (const QString &name : names)
        files += more.filePath(name);
    const QString options
        = QString(command).replace(u" --"_s, u"\n"_s) + u'\n' + concatenateFiles(files, user);
    const auto values = [&options](const QString &name) {
        return allRegexCaptures(options, u"^[ \\t]*%1[ \\t]*[= ][ \\t]*(\\S+)"_s.arg(name));
    };
    QStringList directories{values(u"log-path"_s).value(0, u"/var/log/pgbackrest"_s),
        values(u"spool-path"_s).value(0, u"/var/spool/pgbackrest"_s)};
    directories += values(u"lock-path"_s);
    QStringList repositories = allRegexCaptures(options, u"^[ \\t]*(repo\\d*)-path\\b"_s);
    repositories += u"repo1"_s;
    for (const QString &one : std::as_const(repositories)) {
        const QString type = values(one + u"-type"_s).value(0, u"posix"_s);
        if (values(one + u"-host"_s).isEmpty() && (type == u"posix" || type == u"cifs"))
            directories += values(one + u"-path"_s).value(0, u"/var/lib/pgbackrest"_s);
    }
    return directories;
}

/// Returns the local directories in which WAL-G stores backups (WALG_FILE_PREFIX). That variable
/// can be set in the command, in a configuration file, or in an envdir directory.
QStringList walgDirectories(
    const QString &command, const std::optional<Account> &user, const QString &root)
{
    const QString home = user ? QFile::decodeName(user->home) : QDir::homePath();
    QStringList files = allRegexCaptures(command, u"--config[= ](/\\S+)"_s);
    if (files.isEmpty())
        files = {root + home + u"/.walg.json"_s, root + home + u"/.walg.yaml"_s};
    QStringList directories = allRegexCaptures(command + u'\n' + concatenateFiles(files, user),
        u"WALG_FILE_PREFIX\"?\\s*[=:]\\s*[\"']?(/[^\\s\"',]+)"_s);
    const QStringList envdirs = allRegexCaptures(command, u"envdir\\s+(/\\S+)"_s);
    for (const QString &envdir : envdirs)
        directories += concatenateFiles({envdir + u"/WALG_FILE_PREFIX"_s}, user).trimmed();
    return directories;
}

} // namespace

QStringList walArchiveDirectories(
    const QString &archiveCommand, const std::optional<Account> &user, const QString &root)
{
    QStringList directories;
    if (archiveCommand.contains("pgbackrest"_L1))
        directories += pgbackrestDirectories(archiveCommand, user, root);
    if (archiveCommand.contains("wal-g"_L1))
        directories += walgDirectories(archiveCommand, user, root);
    directories.removeAll(QString());
    directories.removeDuplicates();
    return directories;
}

} // namespace clustd::drivers
