#pragma once

#include "drivers/contract/finding.h"
#include "drivers/contract/news.h"
#include "drivers/contract/orders.h"
#include "drivers/vip/clients/held_addresses.h"

#include <QDeadlineTimer>
#include <QList>
#include <QObject>
#include <QPointer>
#include <QTimer>

#include <functional>

namespace clustd::drivers {

class ClientThread;
class ClientWorker;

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
    [[nodiscard]] bool isHeld() const
    {
        return m_held && m_held->state == HeldAddresses::State::Held;
    }
    /// Records a message about this driver's addresses from a previous master.
    void recordOffer(const DrainMessage &message);
    /// Call it after hold(). If the previous master is draining, this begins to forward its
    /// connections. Calls @p then once: when that is done, after @p timeout, or in endWait().
    void acceptOffer(std::chrono::milliseconds timeout, std::function<void()> then);
    /// The service works, so the clients of the previous master can reconnect.
    void wakeClients();
    /// Begins a planned move. Calls @p then once: when the connections are reset or their drain has
    /// begun, after @p timeout, or in endWait(). The caller must then call release().
    void beginMove(PlannedMove move, std::chrono::milliseconds timeout, std::function<void()> then);
    void endWait();
    /// Calls @p remove, which removes the addresses, and then lets the worker finish the move.
    void release(const std::function<void()> &remove);

    /// Executes ReadConnections, WakeClients and DrainMessage.
    void handle(const DriverOrder &order);

    /// See control::DriverRow::drainingConnections.
    [[nodiscard]] std::optional<qint64> drainingConnections(const QString &driver) const;

Q_SIGNALS:
    void drainChanged();
    void forwardingEnded(const QString &driver);
    // Only one tracker of a thread emits these signals, for all of them.
    void connectionsChanged(const QByteArray &piece);
    void limitChanged(bool isExceeded);
    void drainReported(const clustd::drivers::News &news);

private:
    ClientThread &sharedThread();
    void awaitWorker(const std::function<void(ClientWorker &, QDeadlineTimer)> &job,
        std::chrono::milliseconds timeout, std::function<void()> then);

    QPointer<ClientThread> m_thread; ///< Null until it is first needed.
    std::shared_ptr<HeldAddresses> m_held; ///< Those of the last start, even after their removal.
    std::optional<DrainMessage> m_offer;
    QDeadlineTimer m_offerExpiry;
    std::function<void()> m_afterWait;
    quint64 m_waitCount = 0; ///< Tells the current wait from one that has timed out.
    QTimer m_waitTimer;
};

} // namespace clustd::drivers
