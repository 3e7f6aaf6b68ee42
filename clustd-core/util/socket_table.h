#pragma once

#include <QByteArray>
#include <QHostAddress>
#include <QString>

#include <vector>

namespace clustd {

struct SocketEntry
{
    /// The kernel's numbers; others occur too. A UDP server's socket is Unconnected.
    enum class State { Established = 1, Unconnected = 7, Listening = 10 };

    QHostAddress localAddress;
    quint16 localPort = 0;
    State state = State::Unconnected;
    quint64 inode = 0; ///< Links in /proc/PID/fd name the socket as "socket:[INODE]".
};

[[nodiscard]] std::vector<SocketEntry> parseSocketTable(const QByteArray &text);
/// Returns the IPv4 and IPv6 sockets of this network namespace. @p protocol is "tcp" or "udp".
[[nodiscard]] std::vector<SocketEntry> readSocketTable(const QString &protocol);
/// Returns the lowest port that the kernel assigns at random, for IPv4 and IPv6 alike.
[[nodiscard]] int readEphemeralPortMin();

} // namespace clustd
