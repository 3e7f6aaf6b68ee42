#include "link/local_channel.h"

#include "wire/codec.h"

#include <QFile>
#include <QFileInfo>
#include <QLocalSocket>
#include <QtEndian>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace clustd::link {

using namespace Qt::Literals::StringLiterals;

namespace {
constexpr qsizetype kLengthPrefixBytes = 4;

/// Calls bind(2) or connect(2), passed as @p call, with the Unix socket address for the given name.
template <typename Call>
bool callWithUnixSocketAddress(Call call, int socket, const QByteArray &name)
{
    sockaddr_un address{};
    if (name.size() >= qsizetype(sizeof address.sun_path)) {
        errno = ENAMETOOLONG;
        return false;
    }
    address.sun_family = AF_UNIX;
    std::copy(name.begin(), name.end(), address.sun_path);
    return call(socket, reinterpret_cast<const sockaddr *>(&address), sizeof address) == 0;
}

} // namespace

LocalAddress::LocalAddress(const QString &path)
    : m_socketDirectoryFd(
        ::open(QFile::encodeName(QFileInfo(path).path()).constData(), O_PATH | O_CLOEXEC))
    , m_pathViaProcSelfFd("/proc/self/fd/" + QByteArray::number(m_socketDirectoryFd.get()) + '/'
          + QFile::encodeName(QFileInfo(path).fileName()))
{
}

bool LocalAddress::bind(int socket) const
{
    return callWithUnixSocketAddress(::bind, socket, m_pathViaProcSelfFd);
}

bool LocalAddress::connect(int socket) const
{
    return callWithUnixSocketAddress(::connect, socket, m_pathViaProcSelfFd);
}

LocalChannel::LocalChannel(
    QLocalSocket *socket, crypto::PeerRole peerRole, quint32 messageBytesMax, QObject *parent)
    : QObject(parent)
    , m_socket(socket)
    , m_peerRole(peerRole)
    , m_messageBytesMax(messageBytesMax)
{
    m_socket->setParent(this);
    connect(m_socket, &QLocalSocket::readyRead, this, &LocalChannel::readMessages);
    connect(m_socket, &QLocalSocket::disconnected, this, [this] { closeWithReason(u"closed"_s); });
    // Data that arrived before this object existed will not trigger readyRead again.
    QMetaObject::invokeMethod(this, &LocalChannel::readMessages, Qt::QueuedConnection);
}

bool LocalChannel::send(const wire::Content &content)
{
    if (m_isDisconnected)
        return false;
    const QByteArray bytes = wire::encode(content);
    char prefix[kLengthPrefixBytes];
    qToBigEndian(static_cast<quint32>(bytes.size()), prefix);
    return m_socket->write(prefix, kLengthPrefixBytes) == kLengthPrefixBytes
        && m_socket->write(bytes) >= 0;
}

qint64 LocalChannel::queuedBytes() const
{
    return m_socket->bytesToWrite();
}

void LocalChannel::readMessages()
{
    m_receiveBuffer += m_socket->readAll();
    while (!m_isDisconnected && m_receiveBuffer.size() >= kLengthPrefixBytes) {
        const auto size = qFromBigEndian<quint32>(m_receiveBuffer.constData());
        if (size > m_messageBytesMax)
            return closeWithReason(u"a message is too long"_s);
        if (m_receiveBuffer.size() - kLengthPrefixBytes < qsizetype(size))
            return;
        const auto content = wire::decode(
            m_receiveBuffer.mid(kLengthPrefixBytes, qsizetype(size)), m_peerRole, false);
        if (!content)
            return closeWithReason(u"a message is malformed"_s);
        m_receiveBuffer.remove(0, kLengthPrefixBytes + qsizetype(size));
        Q_EMIT received(*content);
    }
}

void LocalChannel::closeWithReason(const QString &why)
{
    if (std::exchange(m_isDisconnected, true))
        return;
    m_socket->abort();
    Q_EMIT lost(why);
}

} // namespace clustd::link
