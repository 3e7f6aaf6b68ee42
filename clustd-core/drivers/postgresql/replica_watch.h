#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/contract/replication.h"
#include "util/clock.h"

#include <QObject>

#include <optional>

namespace clustd::drivers {

/// How far a replica is behind, and what keeps it from following or from taking over.
///
/// Thread: the chain's. Owner: the driver.
class ReplicaWatch : public QObject
{
    Q_OBJECT
public:
    /// @param maxLag more than this must not be lost (D6)
    ReplicaWatch(const ProcessScope &scope, const QString &driver, quint64 maxLag, QObject *parent);

    void setTopology(const Topology &topology) { m_topology = topology; }

    /// One look at the server, in bytes of WAL.
    struct Progress
    {
        bool isReplica = false;
        bool isReceiving = false;
        qint64 received = 0; ///< How far its data reach; of a primary: written
        qint64 replayed = 0;
        qint64 masterEnd = 0; ///< By its stream; 0: that has not said it
        QString heldBy; ///< What holds up the replay; empty: nothing
        bool isDelayed = false; ///< On purpose
    };
    void note(const Progress &progress);
    /// Part of note(): whether it gets on. Of a machine without a copy: it does not.
    void noteStream(bool isReceiving);
    /// The server is down, or it is no replica.
    void pause();
    /// Why it receives nothing, as far as the master's server says it; empty: it does not.
    void setReason(const QString &reason) { m_notStreamingReason = reason; }

    /// How old what it shows is; nothing: it is no replica, or not known yet.
    [[nodiscard]] std::optional<qint64> lag() const { return m_lag; }
    /// How far a primary has written.
    [[nodiscard]] std::optional<qint64> written() const { return m_written; }
    /// The replica lacks more than may be lost: by the last that was known, also when its master is
    /// gone.
    [[nodiscard]] bool isLate() const { return m_isLate; }
    /// The replica shows what was written a while ago, on purpose.
    [[nodiscard]] bool isDelayed() const { return m_isDelayed; }
    /// So long it has not got on, though it should.
    [[nodiscard]] Duration silence() const { return clusterNow() - m_receivedAt; }

Q_SIGNALS:
    void lagChanged();
    /// An alarm of the replica, as in Driver::alarmed().
    void alarmed(const QString &code, const QString &what);

private:
    void updateLag(const Progress &progress);
    void updateReplayAlarm(const Progress &progress);

    const DriverNote m_lateMarker;
    const QString m_localMachine;
    const qint64 m_maxLag;
    Topology m_topology;
    std::optional<qint64> m_lag;
    std::optional<qint64> m_written;
    bool m_isLate = false;
    bool m_isDelayed = false;
    qint64 m_walEnd = 0; ///< Received or replayed, at the last look
    qint64 m_replayed = 0;
    Instant m_receivedAt = clusterNow();
    Instant m_replayedAt = clusterNow();
    QString m_notStreamingReason;
    QString m_reportedNotStreaming;
    QString m_reportedReplayBlocker;
};

} // namespace clustd::drivers
