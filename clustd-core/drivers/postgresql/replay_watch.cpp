#include "drivers/postgresql/replay_watch.h"

#include "drivers/postgresql/shared_sql.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kReplayLookEvery = 50ms;
constexpr Duration kReplayWatchedFor = 2s;

} // namespace

ReplayWatch::ReplayWatch(PsqlSession &server, QObject *parent)
    : QObject(parent)
    , m_server(server)
    , m_timer(this)
{
    connect(&m_timer, &QTimer::timeout, this, &ReplayWatch::look);
}

void ReplayWatch::begin(const QString &host)
{
    m_host = host;
    m_until = clusterNow() + kReplayWatchedFor;
    if (!m_timer.isActive())
        m_timer.start(kReplayLookEvery);
}

void ReplayWatch::look()
{
    if (std::exchange(m_isAsking, true))
        return;
    const QString isCutOff
        = u"NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE %1 AND sender_host = %2)"_s.arg(
            kIsStreaming, sqlText(m_host));
    const QString sql
        = u"%1 AND %2; SELECT CASE WHEN pg_is_wal_replay_paused() THEN "
          u"pg_wal_replay_resume() END WHERE pg_is_in_recovery() AND %2; SELECT %3;"_s.arg(
              endQueries(), isCutOff, kIsReplayBlocked);
    m_server.ask(sql, 5s, [this](const Result<QStringList> &lines) {
        m_isAsking = false;
        if (!lines || (!lines->endsWith(u"t"_s) && clusterNow() >= m_until))
            end();
    });
}

} // namespace clustd::drivers
