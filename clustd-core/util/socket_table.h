#pragma once

#include <QByteArray>
#include <QHostAddress>
#include <QString>

#include <set>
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

/// The ports that the kernel assigns at random, for IPv4 and IPv6 alike.
struct EphemeralPorts
{
    static constexpr int kDefaultMin = 32768;

    int min = kDefaultMin;
    QByteArray reserved = {}; ///< As in ip_local_reserved_ports: "3001,8000-8080".

    [[nodiscard]] static EphemeralPorts read();
    /// Whether @p port may be random, in a service that listens on @p tcpPorts.
    [[nodiscard]] bool mayInclude(int port, std::set<int> tcpPorts) const;
};

} // namespace clustd
