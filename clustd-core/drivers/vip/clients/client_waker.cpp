#include "drivers/vip/clients/client_waker.h"

#include "drivers/vip/clients/nat_connections.h"
#include "drivers/vip/clients/tcp_segment.h"
#include "drivers/vip/clients/tcp_sockets.h"
#include "util/clock.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace clustd::drivers {

using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kWakeDuration = 10s;
/// The pauses between the rounds. Linux answers only one tickle per connection within 500 ms.
constexpr std::array<Duration, 3> kTicklePauses{600ms, 2s, 4s};
constexpr std::chrono::milliseconds kTickleBatchInterval = 10ms;
constexpr int kTickleBatchMax = 250;
/// Packets to clients that have gone stay in the buffer until their ARP requests have timed out.
constexpr int kTickleBufferBytes = 2 * 1024 * 1024;

/// Calls @p use with the arguments for bind() or sendto(), and returns its result.
template <typename Use> auto withSocketAddress(const IpAddress &address, int interface, Use use)
{
    sockaddr_in v4{};
    sockaddr_in6 v6{};
    if (!address.isV6()) {
        v4.sin_family = AF_INET;
        std::memcpy(&v4.sin_addr, address.bytes().data(), sizeof v4.sin_addr);
        return use(reinterpret_cast<const sockaddr *>(&v4), socklen_t{sizeof v4});
    }
    v6.sin6_family = AF_INET6;
    v6.sin6_scope_id
        = std::uint32_t(interface); // The kernel uses it only for link-local addresses.
    std::memcpy(&v6.sin6_addr, address.bytes().data(), sizeof v6.sin6_addr);
    return use(reinterpret_cast<const sockaddr *>(&v6), socklen_t{sizeof v6});
}

/// Returns the index of the interface that has @p address at this moment, or 0.
int interfaceHolding(const AddressesByDriver &held, const IpAddress &address)
{
    for (const auto &[driver, one] : held) {
        if (one->state == HeldAddresses::State::Held && one->contains(address))
            return one->interface.index;
    }
    return 0;
}

} // namespace

ClientWaker::ClientWaker(const AddressesByDriver &held)
    : m_held(held)
    , m_batchTimer(this)
{
    m_batchTimer.setTimerType(Qt::PreciseTimer);
    m_batchTimer.setInterval(kTickleBatchInterval);
    connect(&m_batchTimer, &QTimer::timeout, this, &ClientWaker::sendDueTickles);
}

void ClientWaker::add(const std::vector<TcpConnection> &connections)
{
    if (clusterNow() >= m_endsAt)
        return;
    for (const TcpConnection &connection : connections) {
        if (m_added.size() < kConnectionsMax && m_added.insert(connection).second)
            m_rounds.front().push_back({connection});
    }
    if (m_endsAt != kNever && !m_batchTimer.isActive())
        m_batchTimer.start();
}

void ClientWaker::begin()
{
    m_endsAt = clusterNow() + kWakeDuration;
    QTimer::singleShot(kWakeDuration, Qt::PreciseTimer, this, &ClientWaker::end);
    m_batchTimer.start();
    sendDueTickles();
}

void ClientWaker::end()
{
    m_batchTimer.stop();
    m_added.clear();
    m_rounds = {};
    m_sockets.clear();
}

std::vector<TcpConnection> ClientWaker::waiting() const
{
    std::vector<TcpConnection> connections;
    connections.reserve(m_rounds.front().size());
    for (const Tickle &tickle : m_rounds.front())
        connections.push_back(tickle.connection);
    return connections;
}

void ClientWaker::sendDueTickles()
{
    const Instant now = clusterNow();
    const auto isDue
        = [now](const auto &round) { return !round.empty() && round.front().dueAt <= now; };
    if (std::ranges::all_of(m_rounds, [](const auto &round) { return round.empty(); }))
        m_batchTimer.stop();
    if (now >= m_endsAt || std::ranges::none_of(m_rounds, isDue))
        return;
    TcpSockets sockets;
    std::optional<NatConnections> translated;
    if (mayHaveNatConnections(m_held))
        translated.emplace();
    int count = 0;
    for (std::size_t round = 0; round < kRoundCount; ++round) {
        for (; isDue(m_rounds[round]) && count < kTickleBatchMax; ++count) {
            const TcpConnection connection = m_rounds[round].front().connection;
            m_rounds[round].pop_front();
            if (const int interface = interfaceHolding(m_held, connection.server); interface != 0) {
                // The client may have reconnected from the same port. A tickle in the middle of
                // its handshake could mislead a NAT, so the lookup comes at the last moment.
                // A tracking entry from before this tenure is only disproved by the first tickle.
                if (sockets.contains(connection, interface)
                    || (translated && translated->contains(connection, round > 0)))
                    continue;
                send(connection, interface);
            }
            if (round < kTicklePauses.size())
                m_rounds[round + 1].push_back({connection, now + kTicklePauses[round]});
        }
    }
}

/// The socket is bound to the virtual IP, so that routing rules for that source apply. It lacks
/// SO_BROADCAST, so the kernel refuses the broadcast address of a subnet.
void ClientWaker::send(const TcpConnection &connection, int interface)
{
    Descriptor &socket = m_sockets[connection.server];
    if (!socket.isOpen()) {
        socket.reset(::socket(connection.server.isV6() ? AF_INET6 : AF_INET,
            SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW));
        const auto bind = [&socket](const sockaddr *address, socklen_t size) {
            return ::bind(socket.get(), address, size);
        };
        if (withSocketAddress(connection.server, interface, bind) != 0)
            return socket.reset();
        ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDBUFFORCE, &kTickleBufferBytes,
            sizeof kTickleBufferBytes);
    }
    const std::vector<std::uint8_t> packet = packetToClient({connection, TH_SYN | TH_ACK});
    withSocketAddress(connection.client, interface, [&](const sockaddr *address, socklen_t size) {
        return ::sendto(socket.get(), packet.data(), packet.size(), 0, address, size);
    });
}

} // namespace clustd::drivers
