#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/contract/replication.h"
#include "util/clock.h"

#include <QObject>

#include <optional>

namespace clustd::drivers {

/// Tracks a replica's lag, and raises alarms if it stops streaming or its replay is blocked.
///
/// Thread: the driver chain's thread. Owner: the driver.
class ReplicaWatch : public QObject
{
    Q_OBJECT
public:
    /// @param maxLag the most WAL, in bytes, that a failover may lose (rule D6)
    ReplicaWatch(const ProcessScope &scope, const QString &driver, quint64 maxLag, QObject *parent);

    void setTopology(const Topology &topology) { m_topology = topology; }

    /// The result of one poll of the server. Positions are in bytes of WAL.
    struct Progress
    {
        bool isReplica = false;
        bool isReceiving = false;
        qint64 received = 0; ///< The end of the received WAL; on a primary, of the written WAL.
        qint64 replayed = 0;
        /// The end of the master's WAL, as last reported over the replication connection; 0 if
        /// unknown.
        qint64 masterEnd = 0;
        QString replayBlocker; ///< Describes what blocks the replay; empty if nothing does.
        bool isDelayed = false; ///< Whether recovery_min_apply_delay is set.
    };
    void recordProgress(const Progress &progress);
    /// Records whether the replica is receiving WAL. Pass false on a machine that has no data yet.
    void recordStreaming(bool isReceiving);
    /// Clears the lag and the alarms, because the server is down or is not a replica.
    void pause();
    /// Sets the reason why the replica receives no WAL; empty if it is unknown.
    void setNotStreamingReason(const QString &reason) { m_notStreamingReason = reason; }

    /// The replay lag in bytes; nothing if the server is not a replica or the lag is unknown.
    [[nodiscard]] std::optional<qint64> lag() const { return m_lag; }
    /// The WAL position that the server has written, if it is a primary.
    [[nodiscard]] std::optional<qint64> written() const { return m_primaryWalPosition; }
    /// Whether the replica was last known to lag behind the master by more than the configured
    /// max_lag. The value is kept when the master becomes unreachable.
    [[nodiscard]] bool isLate() const { return m_isMaxLagExceeded; }
    /// Whether the replica is configured to delay its replay.
    [[nodiscard]] bool isDelayed() const { return m_isReplayDelayed; }
    /// How long the replica has failed to receive WAL although it should be streaming.
    [[nodiscard]] Duration timeWithoutProgress() const
    {
        return clusterNow() - m_lastReceiveProgressAt;
    }

Q_SIGNALS:
    void lagChanged();
    /// Raises or clears an alarm, like Driver::alarmed().
    void alarmed(const QString &code, const QString &what);

private:
    void updateLag(const Progress &progress);
    void updateReplayAlarm(const Progress &progress);

    const DriverStateFile m_maxLagExceededMarker;
    const QString m_localMachine;
    const qint64 m_maxLag;
    Topology m_topology;
    std::optional<qint64> m_lag;
    std::optional<qint64> m_primaryWalPosition;
    bool m_isMaxLagExceeded = false;
    bool m_isReplayDelayed = false;
    qint64 m_walEnd = 0; ///< The greater of the received and replayed positions at the last poll.
    qint64 m_replayedPosition = 0;
    Instant m_lastReceiveProgressAt = clusterNow();
    Instant m_lastReplayProgressAt = clusterNow();
    QString m_notStreamingReason;
    QString m_notStreamingAlarmText;
    QString m_replayBlockedAlarmText;
};

} // namespace clustd::drivers
