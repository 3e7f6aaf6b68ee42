#pragma once

#include "drivers/postgresql/sql/sql_session.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Keeps `synchronized_standby_slots` up to date on a primary whose replicas synchronize its
/// logical slots (PostgreSQL 17). This setting withholds a change from logical subscribers until
/// all streaming replicas have it. Without it, a subscriber could get ahead of the replica that is
/// promoted in a failover, and miss the new primary's first writes (PostgreSQL 17 manual, 29.3).
///
/// If the user has set a value, this class leaves it unchanged.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: a failed query is repeated at the
/// next poll.
class StandbySlotsUpdater : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    StandbySlotsUpdater(SqlSession &server, QObject *parent);

    void startPolling();
    void stopPolling() { m_pollTimer.stop(); }

private:
    void updateSynchronizedStandbySlots();

    SqlSession &m_localSession;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
