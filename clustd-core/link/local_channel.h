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

/// A Unix socket's path of any length: the system takes 107 bytes, so it is named from its folder.
class LocalAddress
{
public:
    explicit LocalAddress(const QString &path);
    /// Both: false with errno.
    [[nodiscard]] bool bind(int socket) const;
    [[nodiscard]] bool connect(int socket) const;

private:
    Descriptor m_directory;
    QByteArray m_procPath; ///< As this process may call it while this object lives
};

/// Contents over a Unix socket between a daemon and a program on its machine: each with its length
/// before it (4 bytes, big-endian). Nothing is encrypted; the permissions of the socket decide who
/// may speak.
///
/// Thread: the one that made it. Owner: the QObject parent.
class LocalChannel : public QObject
{
    Q_OBJECT
public:
    /// Longest content from a program; a daemon may answer with more.
    static constexpr quint32 kFromProgramMax = 64 * 1024;
    static constexpr quint32 kFromDaemonMax = 64 * 1024 * 1024;

    /// @param socket connected; becomes a child
    /// @param other what the other side may say, see wire::decode()
    /// @param most bytes of one content from there
    LocalChannel(QLocalSocket *socket, crypto::PeerRole peerRole, quint32 messageBytesMax,
        QObject *parent = nullptr);

    /// False once it is lost.
    bool send(const wire::Content &content);
    /// Bytes that the kernel has not taken yet.
    [[nodiscard]] qint64 queuedBytes() const;

Q_SIGNALS:
    void received(const clustd::wire::Content &content);
    /// Once; nothing is received after it.
    void lost(const QString &why);

private:
    void read();
    void closeWithReason(const QString &why);

    QLocalSocket *m_socket;
    const crypto::PeerRole m_peerRole;
    const quint32 m_messageBytesMax;
    QByteArray m_buffer;
    bool m_isLost = false;
};

} // namespace clustd::link
