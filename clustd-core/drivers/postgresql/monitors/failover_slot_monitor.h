#pragma once

#include "drivers/postgresql/sql/sql_session.h"

#include <QObject>
#include <QTimer>

#include <optional>

namespace clustd::drivers {

/// Tracks the logical failover slots (PostgreSQL 17) that a client could use if the local server
/// were the primary. It also speeds up their synchronization, for which a switchover waits.
///
/// Thread: the driver chain's. Owner: the driver. Errors: a failed query keeps the previous result.
class FailoverSlotMonitor : public QObject
{
    Q_OBJECT
public:
    static constexpr int kServerVersionMin = 17;

    /// @param session a session with the local server
    FailoverSlotMonitor(SqlSession &session, QObject *parent);

    void startPolling(pid_t server, bool isPrimary);
    /// Keeps the last result until startPolling(). Usable slots survive a promotion, and a new
    /// primary that reported none would make the status OK too early.
    void pausePolling();
    void stopPolling();
    /// Polls at once, unless polling is stopped.
    void poll();
    /// Empty while polling is stopped, and until a replica has caught up after its start.
    [[nodiscard]] const QStringList &usableSlots() const { return m_usableSlots; }

Q_SIGNALS:
    void usableSlotsChanged();

private:
    void pollCatchUp();
    void recordUsableSlots(const QStringList &names);
    void promptSynchronization();

    SqlSession &m_localSession;
    pid_t m_serverPid = 0;
    bool m_isPrimary = false;
    bool m_isQueryPending = false;
    /// The end of the primary's WAL when the replica was first seen streaming.
    std::optional<quint64> m_catchUpPosition;
    bool m_hasCaughtUp = false;
    QStringList m_usableSlots;
    QTimer m_pollTimer;
    QTimer m_promptTimer;
};

} // namespace clustd::drivers
