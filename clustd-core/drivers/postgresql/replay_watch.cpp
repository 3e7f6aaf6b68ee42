#include "drivers/postgresql/replay_watch.h"

#include "drivers/postgresql/replication_queries.h"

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
    m_server.ask(queries::unblockReplay(m_host), 5s, [this](const Result<bool> &isBlocked) {
        m_isAsking = false;
        if (!isBlocked || (!*isBlocked && clusterNow() >= m_until))
            end();
    });
}

} // namespace clustd::drivers
