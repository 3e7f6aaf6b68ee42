#include "drivers/pgbouncer/pooler_config.h"

#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr double kDefaultLoginRetrySeconds = 15; ///< PgBouncer's default server_login_retry.

} // namespace

PoolerConfig::PoolerConfig(const QStringList &lines, const QString &connection)
{
    static const QRegularExpression network(u"(^| )host(addr)? *= *'?[^/@' ]"_s);
    m_usesUnixSocket = !connection.contains(network);
    for (const QString &line : lines) {
        bool isNumber = false;
        const double value = line.section(u'|', 1, 1).toDouble(&isNumber);
        if (isNumber)
            m_numericSettings[line.section(u'|', 0, 0)] = value;
    }
}

bool PoolerConfig::sharesPortWithOtherProcesses() const
{
    return m_numericSettings.value(u"so_reuseport"_s) > 0 && !m_usesUnixSocket;
}

bool PoolerConfig::hasDefaultLoginRetryDelay() const
{
    return qFuzzyCompare(
        m_numericSettings.value(u"server_login_retry"_s), kDefaultLoginRetrySeconds);
}

QList<control::AlarmMessage> PoolerConfig::recommendedChanges() const
{
    QList<control::AlarmMessage> texts;
    if (sharesPortWithOtherProcesses())
        texts += control::AlarmMessage{
            u"has several processes on one port (so_reuseport), so clustd cannot pause its "
            u"clients"_s,
            u"list each process in poolers, by its Unix socket or a port of its own"_s};
    if (m_numericSettings.value(u"server_login_retry"_s) > 1 && !hasDefaultLoginRetryDelay())
        texts += control::AlarmMessage{u"refuses clients for %1 s after a database crash"_s.arg(
                                           m_numericSettings.value(u"server_login_retry"_s)),
            u"set server_login_retry = 0.1"_s};
    if (m_numericSettings.value(u"tcp_keepidle"_s, 1) <= 0)
        texts += control::AlarmMessage{u"may wait for hours for a machine that has lost power"_s,
            u"set tcp_keepidle = 1, tcp_keepintvl = 1 and tcp_keepcnt = 35"_s};
    return texts;
}

} // namespace clustd::drivers
