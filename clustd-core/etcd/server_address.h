#pragma once

#include <QHostAddress>
#include <QNetworkRequest>
#include <QObject>

class QNetworkReply;

namespace clustd::etcd {

/// Directs the requests for one server to an IP address of its name. Qt's own lookup never recovers
/// once it could not start a thread, so Qt gets the name only until an address is known.
///
/// Thread: that of its parent.
class ServerAddress : public QObject
{
public:
    ServerAddress(QString host, QObject *parent);

    /// Returns @p request for the address at @p index. It keeps the name for its Host header and
    /// for the check of the certificate.
    [[nodiscard]] QNetworkRequest direct(QNetworkRequest request, qsizetype index);
    /// Makes the address at @p index the first if the request of @p reply is sent, and the last if
    /// it hangs before that. A refusal changes nothing, because the others may be dead. Returns
    /// @p reply.
    QNetworkReply *watch(QNetworkReply *reply, qsizetype index);
    [[nodiscard]] qsizetype count() const { return m_addresses.size(); }

private:
    void lookUp();

    const QString m_host;
    QList<QHostAddress> m_addresses; ///< Empty if the host is an IP address.
};

} // namespace clustd::etcd
