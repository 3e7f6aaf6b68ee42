#pragma once

#include "util/instant.h"

#include <QAbstractSocket>
#include <QHostAddress>

#include <optional>

namespace clustd::link {

/// The maximum TCP segment size of a link in bytes, in both directions. With headers, a packet then
/// has 576 bytes, which every network path must carry (RFC 791). Links therefore work even where
/// path MTU discovery fails, as in tunnels with ICMP filtered. The small segments cost 8 ms of CPU
/// time per MB, and nothing extra for a message of typical size.
inline constexpr int kSegmentMax = 536;

/// Limits the segment size to kSegmentMax. Call this before @p socket connects, or on a listening
/// socket for all connections that it accepts. Thread: any.
void limitSegments(qintptr socket);

/// The number of bytes that the kernel has received on a TCP connection, whether read or not.
/// Returns nothing if the kernel does not report it (TCP_INFO, Linux 4.1). Thread: any.
[[nodiscard]] std::optional<quint64> receivedBytes(qintptr socket);

/// The number of bytes written to a TCP connection that the peer has not acknowledged yet.
/// Thread: any.
[[nodiscard]] qint64 unconfirmedBytes(qintptr socket);

/// Whether received data are waiting in the kernel or in Qt's buffer. @p socket may be null.
[[nodiscard]] bool hasUnreadBytes(const QAbstractSocket *socket);

/// Whether the kernel has established the connection, which Qt may not have noticed yet.
/// Thread: any.
[[nodiscard]] bool isEstablished(qintptr socket);

/// The kernel's counters for a TCP connection since it was opened.
struct TcpCounters
{
    quint64 bytesAcked = 0;
    quint32 segmentsSent = 0; ///< Segments that carry data, including retransmissions.
    /// An estimate of the lost segments. Each retransmission counts as one loss, unless the
    /// receiver reports that it got the segment twice.
    quint32 segmentsLost = 0;
    bool isPeerBufferFull = false; ///< The peer's receive window is closed (Linux 5.4).
};
/// Returns nothing if the kernel does not report the counters (TCP_INFO, Linux 4.19). Thread: any.
[[nodiscard]] std::optional<TcpCounters> tcpCounters(qintptr socket);

/// The shortest round trip that the kernel has seen on a TCP connection, or 0 if it reports none.
/// Thread: any.
[[nodiscard]] Duration shortestTcpRoundTrip(qintptr socket);

/// Marks the packets of @p socket as network control traffic, for the queues of this machine
/// (SO_PRIORITY) and for those of switches and routers (DSCP CS6). Thread: any.
void setHighPacketPriority(qintptr socket);

/// Tells the kernel that its ARP or neighbour cache entry for the route to @p address is still
/// valid. No packet is sent. This keeps the entry from expiring during a network outage. The kernel
/// retries a failed entry only once a second, which would prolong the outage by up to a second.
/// Thread: any.
void refreshNeighbourCacheEntry(const QHostAddress &address);

} // namespace clustd::link
