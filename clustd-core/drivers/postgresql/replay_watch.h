#pragma once

#include "drivers/postgresql/psql_session.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Unblocks WAL replay on a synchronous replica. PostgreSQL connects to a new primary only after it
/// has replayed all local WAL. Therefore, as soon as the replica is not streaming from the current
/// master, this class terminates the queries that block replay. While the replica is streaming,
/// long-running queries are left alone.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: a failed query ends the polling.
class ReplayWatch : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    ReplayWatch(PsqlSession &server, QObject *parent);

    /// Polls frequently for a short time, and after that for as long as a query blocks the replay.
    /// @param host the master's host
    void begin(const QString &host);
    void end() { m_timer.stop(); }

private:
    void pollReplay();

    PsqlSession &m_server;
    QString m_masterHost;
    Instant m_pollUntil{};
    bool m_isQueryPending = false;
    QTimer m_timer;
};

} // namespace clustd::drivers
