#pragma once

#include "drivers/contract/connection_table.h"

#include <QHostAddress>

#include <array>
#include <compare>
#include <cstdint>
#include <span>
#include <vector>

namespace clustd::drivers {

/// clustd resets or wakes at most this many connections in one move.
inline constexpr std::size_t kConnectionsMax = 50'000;

/// An IP address. IPv4 is stored in its mapped form (RFC 4291, 2.5.5.2), so a client has the same
/// address whether the service listens on `0.0.0.0` or on `::`.
class IpAddress
{
public:
    IpAddress() = default;
    /// @param bytes 4 or 16 bytes in network order. Any other size gives the unspecified address.
    explicit IpAddress(std::span<const std::uint8_t> bytes);

    [[nodiscard]] bool isV6() const;
    /// Returns 4 or 16 bytes in network order.
    [[nodiscard]] std::span<const std::uint8_t> bytes() const;
    [[nodiscard]] QHostAddress toHostAddress() const;
    /// False for an unspecified, loopback, multicast or reserved address.
    [[nodiscard]] bool isUnicast() const;

    friend std::strong_ordering operator<=>(const IpAddress &, const IpAddress &) = default;

private:
    std::array<std::uint8_t, 16> m_bytes{};
};

/// A connection of a client to a virtual IP. It must never be logged or stored.
struct TcpConnection
{
    IpAddress server;
    IpAddress client;
    std::uint16_t serverPort = 0;
    std::uint16_t clientPort = 0;

    [[nodiscard]] TcpConnection reversed() const
    {
        return {client, server, clientPort, serverPort};
    }

    friend std::strong_ordering operator<=>(const TcpConnection &, const TcpConnection &) = default;
};

/// Returns every page of the ConnectionTable that holds @p connections. A connection always lands
/// on the same page, so a change affects no other page.
[[nodiscard]] std::vector<ConnectionTable::Page> toPages(std::vector<TcpConnection> connections);
/// Returns the connections on the pages of @p piece, except for those that no client can have.
[[nodiscard]] std::vector<TcpConnection> connectionsIn(const QByteArray &piece);

} // namespace clustd::drivers
