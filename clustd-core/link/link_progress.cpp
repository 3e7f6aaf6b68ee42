// The part of Link that detects when the network stops delivering the data written to a peer.

#include "link/link.h"

#include <QTcpSocket>
#include <QWebSocket>

#include <algorithm>
#include <utility>

namespace clustd::link {

qintptr Link::socketDescriptor() const
{
    const auto *tcp = m_socket->findChild<QTcpSocket *>();
    return tcp != nullptr ? tcp->socketDescriptor() : -1;
}

void Link::watchProgress(std::shared_ptr<LossMeter> loss)
{
    m_loss = std::move(loss);
    m_initialRoundTrip = shortestTcpRoundTrip(socketDescriptor());
    setHighPacketPriority(socketDescriptor());
    // Qt writes from the event loop. If this process is slow to get there, that time must not count
    // against the network, or an overloaded daemon would redial all of its peers.
    connect(m_socket, &QWebSocket::bytesWritten, this, [this] {
        if (!std::exchange(m_hasWrittenSinceCheck, true))
            m_checkedAt = m_clock.now();
    });
}

Duration Link::roundTrip() const
{
    return m_meter.rtt() > Duration::zero() ? m_meter.rtt() : m_initialRoundTrip;
}

/// Checks whether the network still delivers data to the peer. Link calls this before sending a
/// message. If data are outstanding and TCP has acknowledged nothing since the previous check, the
/// network is dropping packets. A stalled peer process is not the cause, because its kernel would
/// still acknowledge the data, or report a full buffer.
void Link::checkProgress()
{
    const Instant now = m_clock.now();
    if (now < m_checkedAt + std::max(kStallTimeMin, 4 * roundTrip()))
        return;
    m_checkedAt = now;
    m_hasWrittenSinceCheck = false;
    const qintptr socket = socketDescriptor();
    const std::optional<TcpCounters> counters = tcpCounters(socket);
    if (!counters)
        return;
    const TcpCounters before = std::exchange(m_counters, *counters);
    m_loss->add(std::int32_t(counters->segmentsSent - before.segmentsSent),
        std::int32_t(counters->segmentsLost - before.segmentsLost), now);
    m_isStalled = counters->bytesAcked == before.bytesAcked && !counters->isPeerBufferFull
        && unconfirmedBytes(socket) > 0;
    if (m_isStalled)
        QMetaObject::invokeMethod(this, &Link::stalled, Qt::QueuedConnection);
}

bool Link::isStalled() const
{
    if (!m_isStalled)
        return false;
    const std::optional<TcpCounters> counters = tcpCounters(socketDescriptor());
    return !counters || counters->bytesAcked == m_counters.bytesAcked;
}

} // namespace clustd::link
