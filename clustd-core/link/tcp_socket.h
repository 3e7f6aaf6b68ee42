#pragma once

#include <QtGlobal>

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

} // namespace clustd::link
