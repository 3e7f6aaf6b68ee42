#pragma once

#include "drivers/postgresql/psql_session.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// On a primary whose replicas keep its logical slots (PostgreSQL 17): subscribers get only what
/// all replicas that stream have. One that ran ahead would miss the first writes of the next
/// primary (PostgreSQL 17, 29.3). A `synchronized_standby_slots` that people have set is left
/// alone.
///
/// Thread: the chain's. Owner: the driver. Errors: what is not answered is asked again.
class FailoverSlots : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here
    FailoverSlots(PsqlSession &server, QObject *parent);

    void begin();
    void end() { m_timer.stop(); }

private:
    void updateStandbySlots();

    PsqlSession &m_server;
    QTimer m_timer;
};

} // namespace clustd::drivers
