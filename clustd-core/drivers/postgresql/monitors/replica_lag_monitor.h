#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/files/alarm_source.h"
#include "util/clock.h"

#include <optional>

namespace clustd::drivers {

/// Tracks a replica's lag, and raises alarms if it stops streaming or its replay is blocked.
///
/// Thread: the driver chain's thread. Owner: the driver.
class ReplicaLagMonitor : public AlarmSource
{
    Q_OBJECT
public:
    /// @param maxLag the most WAL, in bytes, that a failover may lose (rule D6)
    ReplicaLagMonitor(QString localMachine, quint64 maxLag, QObject *parent);

    void setTopology(const Topology &topology) { m_topology = topology; }

    /// The result of one poll of the server. Positions are in bytes of WAL.
    struct WalProgress
    {
        bool isReplica = false;
        bool isStreaming = false;
        /// The end of the WAL that a replica has received, or that a primary has written.
        qint64 receivedPosition = 0;
        qint64 replayedPosition = 0;
        /// The end of the master's WAL, as last reported over the replication connection; 0 if
        /// unknown.
        qint64 primaryWalEnd = 0;
        control::AlarmMessage
            replayBlockedReason; ///< Describes what blocks the replay; empty if nothing does.
        bool hasApplyDelay = false; ///< Whether recovery_min_apply_delay is set.
    };
    void recordProgress(const WalProgress &progress);
    /// Raises an alarm if the replica has received no WAL for too long, and clears it otherwise.
    /// A server that cannot start for lack of usable data also counts as not receiving.
    void updateStreamingAlarm(bool isReceiving);
    /// Clears the lag and the alarms, because the server is down or is not a replica.
    void clearLagAndAlarms();
    /// Sets the reason why the replica receives no WAL; empty if it is unknown.
    void setNotStreamingReason(const QString &reason) { m_notStreamingReason = reason; }

    /// The replay lag in bytes; nothing if the server is not a replica or the lag is unknown.
    [[nodiscard]] std::optional<qint64> replayLagBytes() const { return m_replayLagBytes; }
    /// The WAL position that the server has written, if it is a primary.
    [[nodiscard]] std::optional<qint64> primaryWalPosition() const { return m_primaryWalPosition; }
    /// Whether the replica was last known to lag behind the master by more than the configured
    /// max_lag. The value is kept when the master becomes unreachable, but not across a restart,
    /// which the floor covers (rule D12).
    [[nodiscard]] bool isMaxLagExceeded() const { return m_isMaxLagExceeded; }
    /// Whether the replica is configured to delay its replay.
    [[nodiscard]] bool hasApplyDelay() const { return m_hasApplyDelay; }
    /// How long the replica has failed to receive WAL although it should be streaming.
    [[nodiscard]] Duration receiveStallDuration() const
    {
        return clusterNow() - m_lastReceiveProgressAt;
    }

Q_SIGNALS:
    void lagChanged();

private:
    void updateLag(const WalProgress &progress);
    void updateReplayAlarm(const WalProgress &progress);

    const QString m_localMachine;
    const qint64 m_maxLagBytes;
    Topology m_topology;
    std::optional<qint64> m_replayLagBytes;
    std::optional<qint64> m_primaryWalPosition;
    bool m_isMaxLagExceeded = false;
    bool m_hasApplyDelay = false;
    /// The greater of the received and replayed positions at the last poll.
    qint64 m_localWalEnd = 0;
    qint64 m_replayedPosition = 0;
    Instant m_lastReceiveProgressAt = clusterNow();
    Instant m_lastReplayProgressAt = clusterNow();
    QString m_notStreamingReason;
};

} // namespace clustd::drivers
