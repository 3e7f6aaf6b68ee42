#include "drivers/postgresql/replay_watch.h"

#include "drivers/postgresql/replication_queries.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kReplayPollInterval = 50ms;
constexpr Duration kReplayPollingDurationMin = 2s;

} // namespace

ReplayWatch::ReplayWatch(PsqlSession &server, QObject *parent)
    : QObject(parent)
    , m_localSession(server)
    , m_timer(this)
{
    connect(&m_timer, &QTimer::timeout, this, &ReplayWatch::pollReplay);
}

void ReplayWatch::begin(const QString &host)
{
    m_masterHost = host;
    m_pollUntil = clusterNow() + kReplayPollingDurationMin;
    if (!m_timer.isActive())
        m_timer.start(kReplayPollInterval);
}

void ReplayWatch::pollReplay()
{
    if (std::exchange(m_isQueryPending, true))
        return;
    m_localSession.ask(
        queries::unblockReplay(m_masterHost), 5s, [this](const Result<bool> &isBlocked) {
            m_isQueryPending = false;
            if (!isBlocked || (!*isBlocked && clusterNow() >= m_pollUntil))
                end();
        });
}

} // namespace clustd::drivers
