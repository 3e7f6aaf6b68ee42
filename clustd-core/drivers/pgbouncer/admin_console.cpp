#include "drivers/pgbouncer/admin_console.h"

#include "drivers/processes/command_environment.h"

#include <QHostAddress>
#include <QRegularExpression>
#include <QSysInfo>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QString connectionParameter(const QString &connection, const QString &key)
{
    const QRegularExpression parameter(uR"((?:^|\s)%1\s*=\s*'?([^'\s]*))"_s.arg(key));
    return parameter.match(connection).captured(1);
}

} // namespace

ChildSpec adminConsoleCommand(
    const PgbouncerSettings &settings, const QString &connection, const QStringList &commands)
{
    ChildSpec spec;
    spec.argv = {settings.psqlPath, u"-XAtqw"_s, u"-d"_s,
        connection + u" dbname=pgbouncer connect_timeout=2"_s};
    for (const QString &command : commands)
        spec.argv += {u"-c"_s, command};
    // isLoginRejected() needs psql's messages in English.
    spec.environment = withEnvironment(forPostgresql(inheritedEnvironment()), {"LC_ALL=C"});
    if (settings.psqlAccount)
        spec.environment = withEnvironment(spec.environment, settings.psqlAccount->environment());
    spec.account = settings.psqlAccount;
    spec.folder = "/";
    spec.isPowerless = true;
    return spec;
}

QStringList pauseArguments(const PgbouncerSettings &settings)
{
    QStringList arguments;
    for (const QString &database : settings.databasesToPause)
        arguments += u" \"%1\""_s.arg(database);
    return arguments.isEmpty() ? QStringList{QString()} : arguments;
}

bool meansNotPaused(const QString &error)
{
    // PgBouncer creates a database from its '*' entry only when the first client uses it.
    return error.contains("not paused"_L1, Qt::CaseInsensitive)
        || error.contains("no such database"_L1);
}

bool isLoginRejected(const QString &error)
{
    // A pooler that is full or shutting down also replies with FATAL, so the reasons are listed.
    static const QRegularExpression rejection(
        u"fe_sendauth|authentication failed|not allowed|no such user|login rejected|"
        u"no authentication method|admin access needed|SSL (was )?required|certificate|unknown ca"_s,
        QRegularExpression::CaseInsensitiveOption);
    return error.contains(rejection);
}

QString loginRemedy(const PgbouncerSettings &settings, const QString &machine)
{
    return u"put the password of PgBouncer's admin user into ~%1/.pgpass on %2, with "
           u"mode 600, and check admin_users and auth_file in pgbouncer.ini"_s.arg(
               settings.psqlAccount ? settings.psqlAccount->user : QString(), machine);
}

bool isMachineLocal(const QString &connection, const QStringList &virtualIps)
{
    QString host = connectionParameter(connection, u"hostaddr"_s);
    if (host.isEmpty())
        host = connectionParameter(connection, u"host"_s);
    if (host.isEmpty()) // libpq uses its default socket, unless a service file names a host.
        return connectionParameter(connection, u"service"_s).isEmpty();
    static const QRegularExpression localName(
        uR"(^[/@]|^(ip6-)?localhost[46]?(\.|$))"_s, QRegularExpression::CaseInsensitiveOption);
    if (host.contains(localName))
        return true;
    const QHostAddress address(host);
    const auto isSame = [&address](const QString &other) {
        return address == QHostAddress(other.section(u'/', 0, 0));
    };
    return !address.isNull()
        && (address.isLoopback() || address == QHostAddress::AnyIPv4
            || address == QHostAddress::AnyIPv6 || std::ranges::any_of(virtualIps, isSame));
}

QString reachedConnection(const QStringList &lines)
{
    // Since version 18, psql prints a table instead of a sentence.
    static const QRegularExpression reached(
        uR"re((?:on host "|via socket in "|^Host\||^Socket Directory\|)([^"\n]+)(?:(?:" \(address "|\nHost Address\|)([^"\n]+))?)re"_s,
        QRegularExpression::MultilineOption);
    const QRegularExpressionMatch match = reached.match(lines.join(u'\n'));
    const QString host = match.captured(1);
    // /etc/hosts often maps a machine's own name to a loopback address, but only on that machine.
    const bool isOwnName
        = host.section(u'.', 0, 0)
              .compare(QSysInfo::machineHostName().section(u'.', 0, 0), Qt::CaseInsensitive)
        == 0;
    return host.isEmpty() || isOwnName ? QString()
                                       : u"host=%1 hostaddr='%2'"_s.arg(host, match.captured(2));
}

QString poolerHostAndPort(const QString &connection)
{
    QStringList words = connection.split(u' ', Qt::SkipEmptyParts);
    words.removeIf([](const QString &word) {
        return !word.startsWith("host"_L1) && !word.startsWith("port"_L1);
    });
    return words.join(u' ');
}

} // namespace clustd::drivers
