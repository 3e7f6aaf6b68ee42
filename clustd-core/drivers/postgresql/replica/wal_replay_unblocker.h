#pragma once

#include "drivers/postgresql/sql/sql_session.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Terminates the queries that block WAL replay on a synchronous replica, so that the replica can
/// follow a new master. A replica connects to a new primary only after it has replayed all its
/// local WAL. No query is terminated while the replica is streaming from the current master.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: a failed query ends the polling.
class WalReplayUnblocker : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    WalReplayUnblocker(SqlSession &server, QObject *parent);

    /// Starts polling the replica. Each poll terminates the queries that block WAL replay. After
    /// the first 2 s, polling stops as soon as replay is not blocked.
    /// @param host the master's host name or address. No query is terminated while the replica is
    /// streaming from this host.
    void startPolling(const QString &host);
    void stopPolling() { m_pollTimer.stop(); }

private:
    void terminateBlockingQueries();

    SqlSession &m_localSession;
    QString m_masterHost;
    Instant m_pollAtLeastUntil{};
    bool m_isQueryPending = false;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
