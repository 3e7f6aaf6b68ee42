#pragma once

#include "drivers/contract/finding.h"
#include "drivers/contract/orders.h"
#include "drivers/vip/clients/held_addresses.h"

#include <QList>
#include <QObject>
#include <QPointer>
#include <QTimer>

#include <functional>

namespace clustd::drivers {

class ClientThread;

/// Takes the connected clients of one vip driver along in a move. It passes the work to the
/// ClientWorker that all vip drivers of this thread share, so no function here blocks.
///
/// Thread: the drivers'. Owner: VipDriver.
class ClientTracker : public QObject
{
    Q_OBJECT
public:
    explicit ClientTracker(QObject *parent);
    ~ClientTracker() override;

    /// Returns a note for each feature that this kernel lacks. Thread: any that may block.
    [[nodiscard]] static QList<Finding> examine(const QString &driver);

    /// The driver is about to add the addresses, or a reload has changed them.
    void hold(std::shared_ptr<HeldAddresses> held);
    void setSuspended(bool isSuspended);
    /// The service works, so the clients of the previous master can reconnect.
    void wakeClients();
    /// Begins a planned move. Calls @p then once: when the connections are reset, after @p timeout,
    /// or in endWait(). The caller must then call release().
    void beginMove(
        const PlannedMove &move, std::chrono::milliseconds timeout, std::function<void()> then);
    void endWait();
    /// Calls @p remove, which removes the addresses, and then lets the worker finish the move.
    void release(const std::function<void()> &remove);

    /// Executes ReadConnections and WakeClients.
    void handle(const DriverOrder &order);

Q_SIGNALS:
    // Only one tracker of a thread emits these signals, for all of them.
    void connectionsChanged(const QByteArray &piece);
    void limitChanged(bool isExceeded);

private:
    ClientThread &sharedThread();

    QPointer<ClientThread> m_thread; ///< Null until it is first needed.
    std::shared_ptr<HeldAddresses> m_held; ///< Those of the last start, even after their removal.
    std::function<void()> m_afterResets;
    QTimer m_waitTimer;
};

} // namespace clustd::drivers
