#include "drivers/pgbouncer/pooler_config.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr double kDefaultLoginRetrySeconds = 15; ///< PgBouncer's default server_login_retry.
/// A row of SHOW DATABASES has at least this many columns; a row of SHOW CONFIG has fewer.
constexpr qsizetype kDatabaseColumnsMin = 12;
/// The columns before this one hold names. The position of pool_mode depends on the version.
constexpr qsizetype kFirstDatabaseSettingColumn = 5;

} // namespace

PoolerConfig::PoolerConfig(const QStringList &lines, const QStringList &databases)
{
    bool isSessionModeDefault = false;
    QMap<QString, QStringList> databaseSettings;
    for (const QString &line : lines) {
        const QStringList columns = line.split(u'|');
        bool isNumber = false;
        const double value = columns.value(1).toDouble(&isNumber);
        if (columns.size() >= kDatabaseColumnsMin)
            databaseSettings[columns.first()] = columns.mid(kFirstDatabaseSettingColumn);
        else if (isNumber)
            m_numericSettings[columns.first()] = value;
        else if (columns.first() == u"pool_mode")
            isSessionModeDefault = columns.value(1) == u"session";
    }
    databaseSettings.remove(u"pgbouncer"_s); // This is the admin console.
    const QStringList names = databases.isEmpty() ? databaseSettings.keys() : databases;
    m_usesSessionMode = names.isEmpty() && isSessionModeDefault;
    for (const QString &name : names) {
        const QStringList own = databaseSettings.value(name);
        const bool isOverridden = own.contains(u"transaction"_s) || own.contains(u"statement"_s);
        if (own.contains(u"session"_s) || (isSessionModeDefault && !isOverridden))
            m_usesSessionMode = true;
    }
}

bool PoolerConfig::mayShareItsPort() const
{
    return m_numericSettings.value(u"so_reuseport"_s) > 0;
}

bool PoolerConfig::hasDefaultLoginRetryDelay() const
{
    return qFuzzyCompare(
        m_numericSettings.value(u"server_login_retry"_s), kDefaultLoginRetrySeconds);
}

QList<control::AlarmMessage> PoolerConfig::recommendedChanges() const
{
    QList<control::AlarmMessage> texts;
    if (mayShareItsPort())
        texts += control::AlarmMessage{
            u"may share its port with other processes (so_reuseport), so clustd does not pause "
            u"its clients"_s,
            u"give each process a port of its own, list each in poolers, and set so_reuseport = 0"_s};
    if (m_usesSessionMode)
        texts += control::AlarmMessage{
            u"uses session mode, so connected clients fail in a switchover"_s,
            u"set pool_mode = transaction if the clients allow it, or list only databases in that "
            u"mode in the driver's key databases"_s};
    if (m_numericSettings.value(u"server_login_retry"_s) > 1 && !hasDefaultLoginRetryDelay())
        texts += control::AlarmMessage{u"refuses clients for %1 s after a database crash"_s.arg(
                                           m_numericSettings.value(u"server_login_retry"_s)),
            u"set server_login_retry = 0.1"_s};
    if (m_numericSettings.value(u"tcp_keepidle"_s, 1) <= 0
        || m_numericSettings.value(u"tcp_keepalive"_s, 1) <= 0)
        texts += control::AlarmMessage{u"may wait for hours for a machine that has lost power"_s,
            u"set tcp_keepalive = 1, tcp_keepidle = 1, tcp_keepintvl = 1 and tcp_keepcnt = 35"_s};
    return texts;
}

} // namespace clustd::drivers
