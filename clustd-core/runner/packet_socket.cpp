#include "runner/packet_socket.h"

#include "util/clock.h"

#include <QPointer>

#include <array>
#include <cerrno>
#include <utility>

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace clustd::runner {
namespace {

/// Room for what is said while the other side is busy for a moment.
constexpr int kBufferBytes = 4 * 1024 * 1024;

} // namespace

std::pair<Descriptor, Descriptor> PacketSocket::makePair()
{
    std::array<int, 2> ends{-1, -1};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0)
        return {};
    for (const int end : ends)
        // Root may have more than the system's limit.
        if (::setsockopt(end, SOL_SOCKET, SO_SNDBUFFORCE, &kBufferBytes, sizeof kBufferBytes) != 0)
            ::setsockopt(end, SOL_SOCKET, SO_SNDBUF, &kBufferBytes, sizeof kBufferBytes);
    return {Descriptor(ends[0]), Descriptor(ends[1])};
}

PacketSocket::PacketSocket(Descriptor end, QObject *parent)
    : QObject(parent)
    , m_end(std::move(end))
    , m_buffer(kBytesMax, Qt::Uninitialized)
    , m_notifier(m_end.get(), QSocketNotifier::Read)
{
    connect(&m_notifier, &QSocketNotifier::activated, this, &PacketSocket::onReadable);
}

bool PacketSocket::send(const QByteArray &packet)
{
    if (unreadSince() == kNever)
        m_unreadSince = clusterNow();
    ssize_t sent = -1;
    do
        sent = ::send(m_end.get(), packet.constData(), std::size_t(packet.size()), MSG_NOSIGNAL);
    while (sent < 0 && errno == EINTR);
    if (sent == packet.size())
        return true;
    noteLost();
    return false;
}

Instant PacketSocket::unreadSince() const
{
    int unread = 0;
    return ::ioctl(m_end.get(), SIOCOUTQ, &unread) == 0 && unread == 0 ? kNever : m_unreadSince;
}

std::optional<QByteArray> PacketSocket::receive()
{
    // ECONNRESET comes once, where the other side died with packets of ours unread; its own last
    // packets are behind that.
    ssize_t size = -1;
    do
        size = ::recv(m_end.get(), m_buffer.data(), std::size_t(m_buffer.size()), 0);
    while (size < 0 && (errno == EINTR || errno == ECONNRESET));
    if (size > 0)
        return QByteArray(m_buffer.constData(), size);
    if (size == 0 || (errno != EAGAIN && errno != EWOULDBLOCK))
        noteLost();
    return std::nullopt;
}

std::optional<QByteArray> PacketSocket::receiveFirst(const Descriptor &end, int milliseconds)
{
    pollfd watched{end.get(), POLLIN, 0};
    QByteArray packet(kBytesMax, Qt::Uninitialized);
    const ssize_t size = ::poll(&watched, 1, milliseconds) == 1
        ? ::recv(end.get(), packet.data(), std::size_t(packet.size()), 0)
        : -1;
    if (size <= 0)
        return std::nullopt;
    packet.truncate(size);
    return packet;
}

void PacketSocket::onReadable()
{
    const QPointer<PacketSocket> self(this);
    for (int i = 0; i < kPacketsPerTurn; ++i) {
        const std::optional<QByteArray> packet = receive();
        if (!packet)
            return;
        Q_EMIT received(*packet);
        if (!self)
            return;
    }
}

void PacketSocket::noteLost()
{
    if (std::exchange(m_isLost, true))
        return;
    m_notifier.setEnabled(false);
    QMetaObject::invokeMethod(this, &PacketSocket::lost, Qt::QueuedConnection);
}

} // namespace clustd::runner
