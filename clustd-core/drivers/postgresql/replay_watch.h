#pragma once

#include "drivers/postgresql/psql_session.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// On a replica that commits wait for: PostgreSQL connects to a primary only once it has replayed
/// all that it has. So whatever holds up the replay is ended as soon as the replica receives
/// nothing from the present master. While it does receive, reports may run for as long as they are
/// allowed.
///
/// Thread: the chain's. Owner: the driver. Errors: a question without an answer ends the watch.
class ReplayWatch : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the server here
    ReplayWatch(PsqlSession &server, QObject *parent);

    /// Looks closely for a moment, and then for as long as a reader holds up the replay.
    /// @param host of the master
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
