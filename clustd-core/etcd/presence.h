#pragma once

#include "etcd/servers.h"

#include <QDeadlineTimer>
#include <QTimer>

#include <functional>

namespace clustd::etcd {

/// Keeps one key of this machine in etcd for as long as this machine reaches it (E4): under a lease
/// of etcd's, on which nobody's safety rests.
///
/// Thread: the cluster thread. Owner: EtcdRegister. Errors: none; it goes on trying.
class PresenceKey : public QObject
{
    Q_OBJECT
public:
    /// @param lifetime after which etcd deletes the key, whole seconds
    PresenceKey(
        Servers &servers, QByteArray key, std::chrono::seconds lifetime, QObject *parent = nullptr);

    void set(const QByteArray &value);

private:
    void goOn();
    void takeLease();
    void write();
    void keepAlive();
    /// Counted from the answer, so that there is time to write however late that comes.
    [[nodiscard]] std::chrono::milliseconds renewAfter() const
    {
        return std::chrono::milliseconds(m_lifetime) / 3;
    }
    /// @param then gets the answer; empty: there was none, and it is tried again later
    void ask(const QString &path, const QJsonObject &body,
        std::function<void(const QJsonObject &)> then);

    Servers &m_servers;
    const QByteArray m_key;
    const std::chrono::seconds m_lifetime;
    QByteArray m_value;
    QString m_lease; ///< The lease's number; empty: none
    QDeadlineTimer m_renew; ///< When the lease is to be renewed
    bool m_isWritten = false;
    bool m_isAsking = false;
    QTimer m_next;
};

} // namespace clustd::etcd
