#include "drivers/postgresql/replica/wal_replay_unblocker.h"

#include "drivers/postgresql/sql/replication_queries.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kReplayPollInterval = 50ms;
constexpr Duration kReplayPollingDurationMin = 2s;

} // namespace

WalReplayUnblocker::WalReplayUnblocker(SqlSession &server, QObject *parent)
    : QObject(parent)
    , m_localSession(server)
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &WalReplayUnblocker::terminateBlockingQueries);
}

void WalReplayUnblocker::startPolling(const QString &host)
{
    m_masterHost = host;
    m_pollAtLeastUntil = clusterNow() + kReplayPollingDurationMin;
    if (!m_pollTimer.isActive())
        m_pollTimer.start(kReplayPollInterval);
}

void WalReplayUnblocker::terminateBlockingQueries()
{
    if (std::exchange(m_isQueryPending, true))
        return;
    m_localSession.runQuery(queries::unblockReplayUnlessStreamingFrom(m_masterHost), 5s,
        [this](const Result<bool> &isBlocked) {
            m_isQueryPending = false;
            if (!isBlocked || (!*isBlocked && clusterNow() >= m_pollAtLeastUntil))
                stopPolling();
        });
}

} // namespace clustd::drivers
