#include "drivers/vip/clients/connection_refuser.h"

#include <QtEndian>

#include <chrono>
#include <utility>

#include <netinet/if_ether.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace clustd::drivers {

namespace {

constexpr std::chrono::seconds kRefusalDuration{3};
/// A machine that forwards packets may be the clients' route to the next master, so it must not
/// refuse for long. It may also drop them, as Docker's firewall does, so it must refuse at first.
constexpr std::chrono::milliseconds kRouterRefusalDuration{250};
constexpr int kCaptureBufferBytes = 2 * 1024 * 1024;
/// A flood must not keep the worker from its other jobs.
constexpr int kPacketsPerReadMax = 4096;

} // namespace

ConnectionRefuser::ConnectionRefuser(QObject *parent)
    : QObject(parent)
    , m_closeTimer(this)
{
    m_closeTimer.setSingleShot(true);
    connect(&m_closeTimer, &QTimer::timeout, this, [this] {
        m_listeners.clear();
        m_watched.clear();
        m_recorded.clear();
        m_remaining.clear();
    });
}

void ConnectionRefuser::watch(const AddressesByDriver &drivers)
{
    m_closeTimer.start(kRefusalDuration);
    std::set<bool> changedFamilies;
    for (const auto &[driver, held] : drivers) {
        for (const IpAddress &address : held->addresses) {
            if (!held->interface.mac || m_watched[address].held == held)
                continue;
            m_watched[address] = {held};
            changedFamilies.insert(address.isV6());
        }
    }
    for (const bool isV6 : changedFamilies)
        listen(isV6);
}

void ConnectionRefuser::refuse(const HeldAddresses &held, const std::set<std::uint16_t> &ports)
{
    for (const IpAddress &address : held.addresses) {
        if (const auto watched = m_watched.find(address); watched != m_watched.end())
            watched->second.refusedPorts = ports;
    }
}

void ConnectionRefuser::listen(bool isV6)
{
    std::vector<IpAddress> addresses;
    for (const auto &[address, watched] : m_watched)
        addresses.push_back(address);
    std::vector<sock_filter> filter = segmentFilter(addresses, isV6);
    const sock_fprog program{quint16(filter.size()), filter.data()};
    if (const auto open = m_listeners.find(isV6); open != m_listeners.end()) {
        ::setsockopt(
            open->second.socket.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
        return;
    }
    sockaddr_ll local{};
    local.sll_family = AF_PACKET;
    local.sll_protocol = qToBigEndian<quint16>(isV6 ? ETH_P_IPV6 : ETH_P_IP);
    Descriptor socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int number = socket.get();
    if (!socket.isOpen()
        || ::setsockopt(number, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0
        || ::bind(number, reinterpret_cast<const sockaddr *>(&local), sizeof local) != 0)
        return;
    ::setsockopt(
        number, SOL_SOCKET, SO_RCVBUFFORCE, &kCaptureBufferBytes, sizeof kCaptureBufferBytes);
    auto notifier = std::make_unique<QSocketNotifier>(number, QSocketNotifier::Read);
    connect(notifier.get(), &QSocketNotifier::activated, this, &ConnectionRefuser::readPackets);
    m_listeners[isV6] = {std::move(socket), std::move(notifier)};
}

void ConnectionRefuser::readPackets()
{
    for (const auto &[isV6, listener] : m_listeners) {
        for (int count = 0; count < kPacketsPerReadMax; ++count) {
            std::array<std::uint8_t, kSegmentHeadersMax> packet{};
            Received received{.socket = listener.socket.get()};
            socklen_t senderSize = sizeof received.sender;
            const ssize_t size = ::recvfrom(received.socket, packet.data(), packet.size(), 0,
                reinterpret_cast<sockaddr *>(&received.sender), &senderSize);
            if (size <= 0)
                break;
            const auto segment = parseClientSegment({packet.data(), std::size_t(size)});
            const auto watched
                = segment ? m_watched.find(segment->connection.server) : m_watched.end();
            if (watched == m_watched.end() || received.sender.sll_pkttype != PACKET_HOST
                || received.sender.sll_ifindex != watched->second.held->interface.index)
                continue;
            received.acknowledgement = segment->acknowledgement;
            handle(*segment, received, watched->second);
        }
    }
}

void ConnectionRefuser::handle(
    const TcpSegment &segment, const Received &received, const Watched &watched)
{
    const TcpConnection &connection = segment.connection;
    const bool isRemoved = watched.held->state == HeldAddresses::State::Removed;
    const int kind = segment.flags & (TH_SYN | TH_ACK | TH_RST);
    if (kind == TH_SYN) {
        // The client has reused its port, so its next segments belong to another connection.
        m_recorded.erase(connection);
        m_remaining.erase(connection);
        if (isRemoved && watched.refusedPorts.contains(connection.serverPort)
            && !watched.refusalDeadline.hasExpired())
            reply({connection, TH_RST | TH_ACK, 0, segment.sequence + 1}, received);
    } else if (kind == TH_ACK && isRemoved && m_remaining.contains(connection)) {
        reply({connection, TH_RST, received.acknowledgement, 0}, received);
    } else if (kind == TH_ACK
        && (m_recorded.size() < kConnectionsMax || m_recorded.contains(connection))) {
        m_recorded[connection] = received;
    }
}

void ConnectionRefuser::finish(const HeldAddresses &held, const std::vector<TcpSocket> &remaining)
{
    readPackets();
    for (const TcpSocket &socket : remaining) {
        m_remaining.insert(socket.connection);
        const auto last = m_recorded.extract(socket.connection);
        if (last && held.state == HeldAddresses::State::Removed)
            reply({socket.connection, TH_RST, last.mapped().acknowledgement, 0}, last.mapped());
    }
    for (const IpAddress &address : held.addresses) {
        const auto watched = m_watched.find(address);
        if (watched != m_watched.end() && !watched->second.refusedPorts.empty())
            watched->second.refusalDeadline.setRemainingTime(
                isForwarding(held.interface, address.isV6()) ? kRouterRefusalDuration
                                                             : kRefusalDuration);
    }
    m_closeTimer.start(kRefusalDuration);
}

void ConnectionRefuser::reply(const TcpSegment &segment, const Received &to)
{
    const std::vector<std::uint8_t> packet = packetToClient(segment);
    ::sendto(to.socket, packet.data(), packet.size(), 0,
        reinterpret_cast<const sockaddr *>(&to.sender), sizeof to.sender);
}

} // namespace clustd::drivers
