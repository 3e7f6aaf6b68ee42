#pragma once

#include <QHostAddress>

#include <optional>

namespace clustd::link {

/// Bytes of TCP in one packet of a link, in both directions: with all headers 576, which every path
/// must carry (RFC 791). A tunnel that swallows larger packets without a word, as many do where
/// ICMP is filtered, then swallows nothing of ours. It costs 8 ms of processor time a MB, and
/// nothing for a message of the usual size.
inline constexpr int kSegmentMax = 536;

/// Before @p socket connects, or on a listener for whatever it accepts. Thread: any.
void limitSegments(qintptr socket);

/// All bytes that the kernel has received on a TCP connection, read or not (TCP_INFO, Linux 4.1).
/// Nothing where it does not say. Thread: any.
[[nodiscard]] std::optional<quint64> receivedBytes(qintptr socket);

/// Bytes that were written to a TCP connection and that the other side's kernel has not confirmed.
/// Thread: any.
[[nodiscard]] qint64 unconfirmedBytes(qintptr socket);

/// What the kernel has counted on a TCP connection since it was made.
struct TcpCounters
{
    quint64 bytesAcked = 0;
    quint32 segmentsSent = 0; ///< With data, retransmissions included.
    quint32 segmentsLost = 0; ///< Retransmitted, and not reported as duplicates by the receiver.
};
/// Nothing where the kernel does not say (TCP_INFO, Linux 4.19). Thread: any.
[[nodiscard]] std::optional<TcpCounters> tcpCounters(qintptr socket);

/// Marks the packets of @p socket as network control traffic, for the queues of this machine
/// (SO_PRIORITY) and for those of switches and routers (DSCP CS6). Thread: any.
void markAsControlTraffic(qintptr socket);

/// Tells the kernel that its ARP or neighbour entry for the route to @p address is still valid. No
/// packet is sent. Once an entry has failed, the kernel asks for it only once a second, which would
/// prolong an outage by as much. Thread: any.
void keepNeighbourEntry(const QHostAddress &address);

} // namespace clustd::link
