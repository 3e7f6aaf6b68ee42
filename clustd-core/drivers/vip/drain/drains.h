#pragma once

#include "drivers/contract/news.h"
#include "drivers/vip/drain/incoming_drain.h"
#include "drivers/vip/drain/outgoing_drain.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Runs the drains of this machine's vip drivers. It exchanges their messages, ends them, and
/// reports their events.
///
/// Thread: the ClientWorker's. Owner: the ClientWorker. Errors: each is a `drain-failed` event.
class Drains : public QObject
{
    Q_OBJECT
public:
    /// The references must outlive this object.
    /// @param held the addresses of this machine's drivers
    Drains(const AddressesByDriver &held, ConnectionRefuser &refuser, QObject *parent);

    /// Begins to drain, as the old master. Returns false if that is impossible by @p deadline.
    [[nodiscard]] bool beginOutgoing(const SharedAddresses &held, const ConnectionScanner &scanner,
        Duration duration, QDeadlineTimer deadline);
    /// Begins to forward, as the new master.
    void beginIncoming(
        const HeldAddresses &held, const DrainMessage &offer, QDeadlineTimer deadline);
    void handle(const DrainMessage &message);
    /// Ends the forwarding for the drivers that have lost their addresses or their old master.
    void checkIncoming();
    /// This machine has the addresses of @p driver again, so its connections simply continue.
    void cancelOutgoing(const QString &driver);
    void abortOutgoing(const QString &why);

    [[nodiscard]] bool isForwarding() const { return !m_incoming.empty(); }

Q_SIGNALS:
    /// A DrainMessage or a DriverEvent.
    void said(const clustd::drivers::News &news);
    /// See control::DriverRow::drainingConnections.
    void connectionsCounted(const QString &driver, std::optional<qint64> count);
    /// The old master has accepted these connections after the drain began.
    void connectionsFound(const std::vector<clustd::drivers::TcpConnection> &connections);
    void forwardingEnded(const QString &driver);

private:
    void poll();
    void pollOutgoing(const QString &driver);
    void handleReport(const DrainMessage &report);
    void endOutgoing(const QString &driver, const QString &why);
    void removeOutgoing(const QString &driver, const DriverEvent &event);
    void endIncoming(const QString &driver, const QString &why);

    const AddressesByDriver &m_held;
    ConnectionRefuser &m_refuser;
    std::map<QString, OutgoingDrain> m_outgoing; ///< By driver, as is the next.
    std::map<QString, IncomingDrain> m_incoming;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
