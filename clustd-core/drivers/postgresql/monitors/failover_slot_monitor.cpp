#include "drivers/postgresql/monitors/failover_slot_monitor.h"

#include "drivers/postgresql/server/server_processes.h"

#include <algorithm>
#include <csignal>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kFailoverSlotPollInterval = 1s;
constexpr std::chrono::milliseconds kSlotSyncPromptInterval = 5s;

} // namespace

FailoverSlotMonitor::FailoverSlotMonitor(SqlSession &session, QObject *parent)
    : QObject(parent)
    , m_localSession(session)
    , m_pollTimer(this)
    , m_promptTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &FailoverSlotMonitor::poll);
    connect(&m_promptTimer, &QTimer::timeout, this, &FailoverSlotMonitor::promptSynchronization);
}

void FailoverSlotMonitor::startPolling(pid_t server, bool isPrimary)
{
    m_serverPid = server;
    m_isPrimary = isPrimary;
    m_pollTimer.start(kFailoverSlotPollInterval);
    m_promptTimer.start(kSlotSyncPromptInterval);
    poll();
}

void FailoverSlotMonitor::pausePolling()
{
    m_pollTimer.stop();
    m_promptTimer.stop();
}

void FailoverSlotMonitor::stopPolling()
{
    pausePolling();
    m_catchUpPosition.reset();
    m_hasCaughtUp = false;
    recordUsableSlots({});
}

/// A replica's copy is temporary until it has caught up, and a promotion drops it. A slot that is
/// not `synced` remains from the replica's time as primary. An invalidated slot is already lost.
void FailoverSlotMonitor::poll()
{
    if (!m_pollTimer.isActive() || std::exchange(m_isQueryPending, true))
        return;
    if (!m_isPrimary && !m_hasCaughtUp)
        return pollCatchUp();
    m_localSession.runQuery(
        u"SELECT slot_name FROM pg_replication_slots WHERE failover AND NOT temporary AND "
        u"invalidation_reason IS NULL AND (synced OR NOT pg_is_in_recovery()) ORDER BY 1;"_s,
        5s, [this](const Result<QStringList> &names) {
            m_isQueryPending = false;
            if (names && m_pollTimer.isActive())
                recordUsableSlots(*names);
        });
}

/// While the replica was down, the primary may have removed catalog rows that its copies need. Such
/// a copy looks usable until the replica has replayed that removal.
void FailoverSlotMonitor::pollCatchUp()
{
    m_localSession.runQuery(
        u"SELECT latest_end_lsn - '0/0', pg_last_wal_replay_lsn() - '0/0' FROM "
        u"pg_stat_wal_receiver WHERE status = 'streaming' AND latest_end_lsn IS NOT NULL;"_s,
        5s, [this](const Result<QStringList> &rows) {
            m_isQueryPending = false;
            if (!rows || rows->isEmpty() || !m_pollTimer.isActive())
                return;
            const QStringList positions = rows->first().split(u'|');
            if (!m_catchUpPosition)
                m_catchUpPosition = positions.first().toULongLong();
            m_hasCaughtUp = positions.value(1).toULongLong() >= *m_catchUpPosition;
            if (m_hasCaughtUp)
                poll();
        });
}

void FailoverSlotMonitor::recordUsableSlots(const QStringList &names)
{
    if (std::exchange(m_usableSlots, names) != names)
        Q_EMIT usableSlotsChanged();
}

/// A new copy becomes usable once the primary's slot has passed the position at which the copy was
/// created. A slot advances only at a snapshot record, which an idle primary never writes. The
/// primary therefore writes such records for a while after a replica or a subscriber has connected.
/// A replica wakes its worker, which would otherwise sleep for up to 30 s. The worker exits when
/// the primary changes, and an idle postmaster takes up to a minute to replace it unless woken too.
void FailoverSlotMonitor::promptSynchronization()
{
    if (!m_isPrimary) {
        const std::vector<ServerProcess> children = readServerProcesses(m_serverPid);
        const auto worker
            = std::ranges::find(children, ServerProcessKind::SlotSyncWorker, &ServerProcess::kind);
        if (m_serverPid > 0 && !children.empty())
            ::kill(worker != children.end() ? worker->process.pid : m_serverPid, SIGUSR1);
    } else if (!m_usableSlots.isEmpty()) {
        m_localSession.runQuery(
            u"SELECT pg_log_standby_snapshot() WHERE EXISTS (SELECT FROM pg_stat_replication WHERE "
            u"backend_start > now() - interval '5min');"_s,
            5s, [](const auto &) {});
    }
}

} // namespace clustd::drivers
