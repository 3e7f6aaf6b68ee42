#include "drivers/postgresql/monitors/replica_lag_monitor.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// How long a replica may receive no WAL before an alarm is raised. This is longer than a replica
/// needs to connect to a new master.
constexpr Duration kNotStreamingAlarmDelay = 10s;
constexpr Duration kReplayBlockedAlarmDelay = 10s;
constexpr qint64 kMiB = 1 << 20;

} // namespace

ReplicaLagMonitor::ReplicaLagMonitor(QString localMachine, quint64 maxLag, QObject *parent)
    : AlarmSource(parent)
    , m_localMachine(std::move(localMachine))
    , m_maxLagBytes(qint64(maxLag))
{
}

void ReplicaLagMonitor::recordProgress(const WalProgress &progress)
{
    const qint64 reached = std::max(progress.receivedPosition, progress.replayedPosition);
    const bool isAdvancing = std::exchange(m_localWalEnd, reached) != reached;
    const bool isUpToDate = progress.isStreaming && reached >= m_topology.masterWritePosition;
    updateStreamingAlarm(!progress.isReplica || isUpToDate || isAdvancing);
    updateReplayAlarm(progress);
    updateLag(progress);
}

void ReplicaLagMonitor::updateLag(const WalProgress &progress)
{
    // Use the highest known position as the end of the master's WAL. Ignore the position from the
    // WAL receiver unless it is streaming, because a stalled receiver's value is out of date.
    const qint64 end = std::max({progress.isStreaming ? progress.primaryWalEnd : 0,
        m_topology.masterWritePosition, m_localWalEnd});
    const auto roundDownToMiB = [](qint64 bytes) { return bytes / kMiB * kMiB; };
    const auto lag = progress.isReplica
        ? std::optional(roundDownToMiB(end - progress.replayedPosition))
        : std::nullopt;
    const auto written = progress.isReplica
        ? std::nullopt
        : std::optional(roundDownToMiB(progress.receivedPosition));
    const bool isLate = progress.isReplica && end - m_localWalEnd > m_maxLagBytes;
    const bool hasDelayChanged
        = std::exchange(m_hasApplyDelay, progress.hasApplyDelay) != progress.hasApplyDelay;
    if (lag == m_replayLagBytes && written == m_primaryWalPosition && isLate == m_isMaxLagExceeded
        && !hasDelayChanged)
        return;
    m_replayLagBytes = lag;
    m_primaryWalPosition = written;
    m_isMaxLagExceeded = isLate;
    Q_EMIT lagChanged();
}

void ReplicaLagMonitor::clearLagAndAlarms()
{
    m_notStreamingReason.clear();
    updateStreamingAlarm(true);
    updateReplayAlarm({});
    const bool wasKnown = m_replayLagBytes || m_primaryWalPosition;
    m_replayLagBytes.reset();
    m_primaryWalPosition.reset();
    if (wasKnown)
        Q_EMIT lagChanged();
}

/// Raises an alarm for a replica that receives no WAL, because it would otherwise appear healthy.
void ReplicaLagMonitor::updateStreamingAlarm(bool isReceiving)
{
    const Instant now = clusterNow();
    if (isReceiving || m_topology.master.isEmpty() || m_topology.master == m_localMachine)
        m_lastReceiveProgressAt = now;
    if (isReceiving)
        m_notStreamingReason.clear();
    const QString text = now - m_lastReceiveProgressAt < kNotStreamingAlarmDelay ? QString()
        : m_hasApplyDelay
        ? u"the replica here must first replay its local WAL, which "
          u"recovery_min_apply_delay slows down; until then it receives nothing from "_s
            + m_topology.master
        : m_notStreamingReason.isEmpty()
        ? u"the replica here receives nothing from %1, whose server gives no reason. See that "
          u"server's log"_s.arg(m_topology.master)
        : u"the replica here receives nothing from %1: %2"_s.arg(
            m_topology.master, m_notStreamingReason);
    reportAlarm(u"replica-not-streaming"_s, text);
}

/// Raises an alarm for blocked replay. Received WAL is safe, but the replica cannot be promoted
/// until it has replayed that WAL.
void ReplicaLagMonitor::updateReplayAlarm(const WalProgress &progress)
{
    const Instant now = clusterNow();
    const bool isHeld = !progress.replayBlockedReason.isEmpty()
        && progress.replayedPosition < progress.receivedPosition;
    if (!isHeld
        || std::exchange(m_replayedPosition, progress.replayedPosition)
            != progress.replayedPosition)
        m_lastReplayProgressAt = now;
    const control::AlarmMessage text = now - m_lastReplayProgressAt < kReplayBlockedAlarmDelay
        ? QString()
        : progress.replayBlockedReason;
    reportAlarm(u"replay-held-up"_s, text);
}

} // namespace clustd::drivers
