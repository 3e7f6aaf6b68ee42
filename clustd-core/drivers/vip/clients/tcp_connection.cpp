#include "drivers/vip/clients/tcp_connection.h"

#include <QtEndian>

#include <algorithm>

namespace clustd::drivers {

namespace {

constexpr std::array<std::uint8_t, 12> kMappedPrefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr std::size_t kIpv4Size = 4, kIpv6Size = 16;

/// An entry of a page consists of the size of an address, both ports and both addresses.
constexpr std::size_t kServerPortAt = 1, kClientPortAt = 3, kAddressesAt = 5;

} // namespace

IpAddress::IpAddress(std::span<const std::uint8_t> bytes)
{
    if (bytes.size() == kIpv4Size)
        std::ranges::copy(bytes, std::ranges::copy(kMappedPrefix, m_bytes.begin()).out);
    else if (bytes.size() == kIpv6Size)
        std::ranges::copy(bytes, m_bytes.begin());
}

bool IpAddress::isV6() const
{
    return !std::equal(kMappedPrefix.begin(), kMappedPrefix.end(), m_bytes.begin());
}

std::span<const std::uint8_t> IpAddress::bytes() const
{
    return std::span(m_bytes).last(isV6() ? kIpv6Size : kIpv4Size);
}

QHostAddress IpAddress::toHostAddress() const
{
    return isV6() ? QHostAddress(bytes().data())
                  : QHostAddress(qFromBigEndian<quint32>(bytes().data()));
}

bool IpAddress::isUnicast() const
{
    const std::uint8_t first = bytes().front();
    return first != 0 && (isV6() ? first != 0xff : first != 127 && first < 224);
}

std::vector<ConnectionTable::Page> toPages(std::vector<TcpConnection> connections)
{
    std::sort(connections.begin(), connections.end());
    connections.erase(std::unique(connections.begin(), connections.end()), connections.end());
    std::vector<ConnectionTable::Page> pages(ConnectionTable::kPageCount);
    for (std::size_t index = 0; index < pages.size(); ++index)
        pages[index].index = index;
    for (const TcpConnection &connection : connections) {
        const auto server = connection.server.bytes();
        std::array<std::uint8_t, kAddressesAt + 2 * kIpv6Size> entry{std::uint8_t(server.size())};
        qToBigEndian(connection.serverPort, &entry[kServerPortAt]);
        qToBigEndian(connection.clientPort, &entry[kClientPortAt]);
        std::ranges::copy(
            connection.client.bytes(), std::ranges::copy(server, &entry[kAddressesAt]).out);
        const QByteArrayView bytes(entry.data(), qsizetype(kAddressesAt + 2 * server.size()));
        QByteArray &content = pages[qHash(bytes, 0) % pages.size()].content;
        if (content.size() + bytes.size() <= ConnectionTable::kPageBytesMax)
            content += bytes;
    }
    return pages;
}

std::vector<TcpConnection> connectionsIn(const QByteArray &piece)
{
    std::vector<TcpConnection> connections;
    for (const ConnectionTable::Page &page : ConnectionTable::pagesIn(piece)) {
        std::span rest(reinterpret_cast<const std::uint8_t *>(page.content.constData()),
            std::size_t(page.content.size()));
        while (!rest.empty()) {
            const std::size_t size = rest.front();
            if (rest.size() < kAddressesAt + 2 * size)
                break;
            const TcpConnection one{IpAddress(rest.subspan(kAddressesAt, size)),
                IpAddress(rest.subspan(kAddressesAt + size, size)),
                qFromBigEndian<quint16>(&rest[kServerPortAt]),
                qFromBigEndian<quint16>(&rest[kClientPortAt])};
            if (one.client.isUnicast() && one.client.isV6() == one.server.isV6()
                && one.clientPort != 0 && one.serverPort != 0)
                connections.push_back(one);
            rest = rest.subspan(kAddressesAt + 2 * size);
        }
    }
    return connections;
}

} // namespace clustd::drivers
