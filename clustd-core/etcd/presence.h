#pragma once

#include "etcd/gateway.h"
#include "etcd/servers.h"

#include <QDeadlineTimer>
#include <QTimer>

#include <functional>

namespace clustd::etcd {

/// Keeps one key of this machine in etcd for as long as this machine can write it (E4): under a
/// lease of etcd's, on which nobody's safety rests. Each renewal verifies the key.
///
/// Thread: the cluster thread. Owner: EtcdRegister. Errors: none; it goes on trying.
class PresenceKey : public QObject
{
    Q_OBJECT
public:
    /// Tells whether a value that was found under another lease may be replaced.
    using IsOwn = std::function<bool(const QByteArray &value)>;
    /// @param lifetime after which etcd deletes the key, whole seconds
    PresenceKey(Servers &servers, QByteArray key, std::chrono::seconds lifetime, IsOwn isOwn);

    void set(const QByteArray &value);
    /// Verifies the key now, instead of at the next renewal.
    void verify();
    /// Deletes the key once its last value is written.
    void withdraw();

    [[nodiscard]] const QByteArray &key() const { return m_wanted.key; }
    [[nodiscard]] bool isWithdrawn() const { return m_wanted.value.isEmpty(); }
    [[nodiscard]] bool isWritten() const
    {
        return m_held.revision != 0 && m_held.value == m_wanted.value
            && m_held.lease == m_wanted.lease;
    }
    /// Whether another machine holds the key.
    [[nodiscard]] bool isOccupied() const { return m_isOccupied; }
    /// The latest failure, unless the key was verified since.
    [[nodiscard]] const std::optional<Error> &failure() const { return m_failure; }

Q_SIGNALS:
    void requestEnded();

private:
    void goOn();
    void takeLease();
    void write();
    void keepAlive();
    void revoke();
    /// Counted from the answer, so that there is time to write however late that comes.
    [[nodiscard]] std::chrono::milliseconds renewAfter() const
    {
        return std::chrono::milliseconds(m_lifetime) / 3;
    }
    /// @param then is called only if the request succeeds
    void ask(const QString &path, const QJsonObject &body,
        std::function<void(const QJsonObject &)> then);

    Servers &m_servers;
    const std::chrono::seconds m_lifetime;
    const IsOwn m_isOwn;
    KeyValue m_wanted;
    KeyValue m_held; ///< What etcd held at the last verification.
    QDeadlineTimer m_renew; ///< When the lease is to be renewed
    std::optional<Error> m_failure;
    bool m_isVerified = false;
    bool m_isOccupied = false;
    bool m_isWithdrawing = false;
    bool m_isAsking = false;
    QTimer m_next;
};

} // namespace clustd::etcd
