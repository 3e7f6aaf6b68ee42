#pragma once

#include "drivers/contract/pending_action.h"

#include <QObject>
#include <QTimer>
#include <QUrl>

class QTcpSocket;

namespace clustd::drivers {

/// Asks an address once whether the service behind it answers. tcp: it takes a connection. http: a
/// GET is answered with a status of 200 to 399 (RFC 9110, 15); the body is not read.
///
/// On a bare socket, since the HTTP client of Qt starts a thread for each.
///
/// Thread: the chain's. Owner: QObject parent.
/// Errors: every way to fail is in the Outcome; done comes exactly once, from the event loop.
class AddressCheck : public QObject
{
    Q_OBJECT
public:
    explicit AddressCheck(QObject *parent = nullptr);
    ~AddressCheck() override;

    /// @param address of a ServiceCheck
    /// One that is still running is forgotten, and its done with it.
    void start(const QUrl &address, Duration within, Driver::Done done);

    /// done comes with a failure. Without effect where none is running.
    void cutShort();

private:
    void connectNow();
    void onAnswer();
    void finish(const Outcome &outcome);
    void fail(const QString &why);
    void dropSocket();

    QUrl m_address;
    int m_httpStatus = 0;
    PendingAction m_action;
    QTcpSocket *m_socket = nullptr;
    QTimer m_begin;
};

} // namespace clustd::drivers
