#pragma once

#include "drivers/vip/clients/client_waker.h"
#include "drivers/vip/clients/connection_refuser.h"
#include "drivers/vip/clients/connection_scanner.h"
#include "drivers/vip/drain/drains.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Lists, resets and wakes the connections of the clients, for all vip drivers of this machine.
///
/// Thread: its own, at ordinary priority. Neither a lease nor a fence waits for it.
/// Owner: ClientTracker's shared thread. Errors: ignored; `clustd doctor` names missing features.
class ClientWorker : public QObject
{
    Q_OBJECT
public:
    ClientWorker();

    /// A driver has added its addresses, or a reload has changed them.
    void hold(const SharedAddresses &held);
    /// Begins to drain the connections to @p held, or prepares their resets. Those that cannot wait
    /// for the successor are reset now. The driver waits until @p deadline at most.
    void beginMove(const SharedAddresses &held, const PlannedMove &move, QDeadlineTimer deadline);
    /// A driver has removed its addresses. Their connections stay listed for the successor.
    void release(const SharedAddresses &held);

    /// Ends the thread, once the clients of the last move have had time to reconnect.
    void quitAfterMove();

    void addClientsToWake(Term token, const QByteArray &piece);
    /// The service works, so the clients can reconnect.
    void wakeClients();
    /// Asks for one connectionsChanged(). See ReadConnections.
    void requestChanges(bool isFirst);

    [[nodiscard]] Drains &drains() { return m_drains; }

Q_SIGNALS:
    void connectionsChanged(const QByteArray &piece);
    /// @p isExceeded is true while there are more than kConnectionsMax connections.
    void limitChanged(bool isExceeded);

private:
    /// What is forgotten when this machine becomes master again.
    struct Tenure
    {
        Term token;
        ConnectionScanner scanner = {};
        std::unique_ptr<ClientWaker> waker = {};
        /// The result of the last scan.
        std::vector<TcpConnection> listed = {};
        /// The connections to the addresses that have been removed.
        std::vector<TcpConnection> released = {};
        bool isOwn = false; ///< A driver has added its addresses.
        bool hasPublished = false;
        bool hasServed = false;
        bool isWaking = false;
    };

    struct Move
    {
        SharedAddresses held;
        bool resetsConnections = false;
        bool awaitsAnnouncement = false;
    };

    void enterTenure(Term token);
    void beginWaking();
    void resetConnections(
        const std::vector<TcpSocket> &sockets, const Move &move, HeldAddresses::State state);
    void finishMoves();
    void forget(const HeldAddresses &held);
    std::vector<TcpSocket> scan();
    void retainConnections(const HeldAddresses &held);
    void publish();
    void sendChanges();
    void setLimitExceeded(bool isExceeded);

    AddressesByDriver m_held; ///< Without the drivers that have `reset_connections: false`.
    std::map<QString, Move> m_moves; ///< By driver, until it has removed its addresses.
    std::map<QString, Move> m_removed; ///< By driver, from then until finishMoves().
    /// Drivers that stop in quick succession share one scan before their removals, and one after.
    std::vector<TcpSocket> m_movingSockets;
    QDeadlineTimer m_movingSocketsExpiry;
    QTimer m_finishTimer;
    ConnectionRefuser m_refuser;
    Drains m_drains;
    QDeadlineTimer m_quitDeadline;
    Tenure m_tenure;
    ConnectionTable m_table;
    bool m_isTableEmpty = true; ///< It spares an idle master the comparison.
    ConnectionTable::Backlog m_backlog;
    bool m_areChangesRequested = true;
    bool m_isLimitExceeded = false;
    QTimer m_scanTimer;
};

} // namespace clustd::drivers
