#include "drivers/vip/clients/connection_refuser.h"

#include <QTimer>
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

ConnectionRefuser::ConnectionRefuser(SharedAddresses held, QObject *parent)
    : QObject(parent)
    , m_held(std::move(held))
{
    for (const bool isV6 : {false, true}) {
        if (m_held->interface.mac
            && std::ranges::count(m_held->addresses, isV6, &IpAddress::isV6) > 0)
            listen(isV6);
    }
}

void ConnectionRefuser::listen(bool isV6)
{
    std::vector<sock_filter> filter = segmentFilter(m_held->addresses, isV6);
    const sock_fprog program{quint16(filter.size()), filter.data()};
    sockaddr_ll local{};
    local.sll_family = AF_PACKET;
    local.sll_protocol = qToBigEndian<quint16>(isV6 ? ETH_P_IPV6 : ETH_P_IP);
    local.sll_ifindex = m_held->interface.index;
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
    m_listeners.push_back(
        {std::move(socket), std::move(notifier), isForwarding(m_held->interface, isV6)});
}

void ConnectionRefuser::readPackets()
{
    for (const Listener &listener : m_listeners) {
        for (int count = 0; count < kPacketsPerReadMax; ++count) {
            std::array<std::uint8_t, kSegmentHeadersMax> packet{};
            Received received{.socket = listener.socket.get()};
            socklen_t senderSize = sizeof received.sender;
            const ssize_t size = ::recvfrom(received.socket, packet.data(), packet.size(), 0,
                reinterpret_cast<sockaddr *>(&received.sender), &senderSize);
            if (size <= 0)
                break;
            const auto segment = parseClientSegment({packet.data(), std::size_t(size)});
            if (!segment || received.sender.sll_pkttype != PACKET_HOST
                || received.sender.sll_ifindex != m_held->interface.index
                || !m_held->contains(segment->connection.server))
                continue;
            received.acknowledgement = segment->acknowledgement;
            handle(*segment, received, listener.isForwarding);
        }
    }
}

void ConnectionRefuser::handle(
    const TcpSegment &segment, const Received &received, bool isForwarding)
{
    const TcpConnection &connection = segment.connection;
    const bool isRemoved = m_held->state == HeldAddresses::State::Removed;
    const int kind = segment.flags & (TH_SYN | TH_ACK | TH_RST);
    if (kind == TH_SYN) {
        // The client has reused its port, so its next segments belong to another connection.
        m_recorded.erase(connection);
        if (m_latecomers)
            m_latecomers->erase(connection);
        if (isRemoved && m_ports.contains(connection.serverPort)
            && !(isForwarding && m_routerDeadline.hasExpired()))
            reply({connection, TH_RST | TH_ACK, 0, segment.sequence + 1}, received);
    } else if (kind == TH_ACK && m_latecomers) {
        if (isRemoved && m_latecomers->contains(connection))
            reply({connection, TH_RST, received.acknowledgement, 0}, received);
    } else if (kind == TH_ACK
        && (m_recorded.size() < kConnectionsMax || m_recorded.contains(connection))) {
        m_recorded[connection] = received;
    }
}

void ConnectionRefuser::finish(std::set<TcpConnection> latecomers)
{
    readPackets();
    for (const auto &[connection, received] : std::exchange(m_recorded, {})) {
        if (m_held->state == HeldAddresses::State::Removed && latecomers.contains(connection))
            reply({connection, TH_RST, received.acknowledgement, 0}, received);
    }
    m_latecomers = std::move(latecomers);
    m_routerDeadline.setRemainingTime(kRouterRefusalDuration);
    QTimer::singleShot(kRefusalDuration, this, &QObject::deleteLater);
}

void ConnectionRefuser::reply(const TcpSegment &segment, const Received &to)
{
    const std::vector<std::uint8_t> packet = packetToClient(segment);
    ::sendto(to.socket, packet.data(), packet.size(), 0,
        reinterpret_cast<const sockaddr *>(&to.sender), sizeof to.sender);
}

} // namespace clustd::drivers
