#pragma once

#include "drivers/postgresql/sql/replication_queries.h"
#include "drivers/postgresql/sql/sql_session.h"

#include <QTimer>

namespace clustd::drivers {

/// Queries the master's server once a second while the local server is down.
///
/// Thread: the driver chain's. Owner: Follower.
class MasterProbe : public QObject
{
    Q_OBJECT
public:
    /// @param isNeeded is asked before each query
    MasterProbe(
        const SqlSession::Factory &newSession, std::function<bool()> isNeeded, QObject *parent);

    [[nodiscard]] SqlSession &session() { return m_session; }
    /// Does nothing if the probe is already running.
    void start();
    /// Also drops the reply to a query in progress.
    void stop();

Q_SIGNALS:
    void primaryAnswered(const clustd::drivers::queries::MasterServerState &state);
    /// No primary has answered for 10 s. The signal is repeated while that lasts.
    void primaryLost();

private:
    void poll();

    SqlSession &m_session;
    const std::function<bool()> m_isNeeded;
    QTimer m_timer;
    /// Polls are counted instead of time, so that a stall of this process is no silence.
    int m_unansweredPolls = 0;
};

} // namespace clustd::drivers
