#pragma once

#include "crypto/key_schedule.h"
#include "util/descriptor.h"
#include "wire/messages.h"

#include <QByteArray>
#include <QObject>

QT_BEGIN_NAMESPACE
class QLocalSocket;
QT_END_NAMESPACE

namespace clustd::link {

/// The address of a Unix socket whose path may have any length. The kernel limits socket paths to
/// 107 bytes. This class therefore opens the socket's directory, and uses the short path
/// /proc/self/fd/<descriptor>/<name>.
class LocalAddress
{
public:
    explicit LocalAddress(const QString &path);
    /// bind() and connect() return false and set errno on failure.
    [[nodiscard]] bool bind(int socket) const;
    [[nodiscard]] bool connect(int socket) const;

private:
    Descriptor m_socketDirectoryFd;
    QByteArray
        m_pathViaProcSelfFd; ///< Valid only in this process, and only while this object exists.
};

/// Exchanges messages over a Unix socket between the daemon and a local client. Each message has a
/// length prefix (4 bytes, big-endian). Nothing is encrypted, and the socket's permissions control
/// access.
///
/// Thread: the one that created it. Owner: the QObject parent.
class LocalChannel : public QObject
{
    Q_OBJECT
public:
    /// The maximum size in bytes of a message from a client, and of one from the daemon.
    static constexpr quint32 kClientMessageBytesMax = 64 * 1024;
    static constexpr quint32 kFromDaemonMax = 64 * 1024 * 1024;

    /// @param socket a connected socket, which becomes a child of this object
    /// @param peerRole determines which messages the peer may send; see wire::decode()
    /// @param messageBytesMax the maximum size of a message from the peer
    LocalChannel(QLocalSocket *socket, crypto::PeerRole peerRole, quint32 messageBytesMax,
        QObject *parent = nullptr);

    /// Returns false if the connection is lost.
    bool send(const wire::Content &content);
    /// The number of bytes that have not been written to the kernel yet.
    [[nodiscard]] qint64 queuedBytes() const;

Q_SIGNALS:
    void received(const clustd::wire::Content &content);
    /// Emitted once when the connection ends. No message is received afterwards.
    void lost(const QString &why);

private:
    void readMessages();
    void closeWithReason(const QString &why);

    QLocalSocket *m_socket;
    const crypto::PeerRole m_peerRole;
    const quint32 m_messageBytesMax;
    QByteArray m_receiveBuffer;
    bool m_isDisconnected = false;
};

} // namespace clustd::link
