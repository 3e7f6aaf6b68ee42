#include "drivers/vip/clients/client_waker.h"

#include "drivers/vip/clients/nat_connections.h"
#include "util/clock.h"

#include <QtEndian>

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
/// Linux 5 chooses its limit for each second at random, and this is the lowest.
constexpr int kChallengeAcksMin = 500;

/// Returns the index of the interface that has @p address at this moment, or 0.
int interfaceHolding(const AddressesByDriver &held, const IpAddress &address)
{
    for (const auto &[driver, one] : held) {
        if (one->state == HeldAddresses::State::Held && one->contains(address))
            return one->interface.index;
    }
    return 0;
}

/// Returns the index of the interface through which the replies to the client leave, or 0.
int interfaceTowardsClient(const TcpConnection &connection)
{
    rtmsg body{};
    body.rtm_family = connection.client.isV6() ? AF_INET6 : AF_INET;
    body.rtm_dst_len = body.rtm_src_len = std::uint8_t(8 * connection.client.bytes().size());
    RouteRequest request(RTM_GETROUTE, 0, body);
    request.add(RTA_DST, std::as_bytes(connection.client.bytes()));
    request.add(RTA_SRC, std::as_bytes(connection.server.bytes()));
    int interface = 0;
    RouteSocket().ask(request, [&interface](const RouteReply &reply) {
        if (const auto value = reply.attribute<rtmsg>(RTA_OIF); value.size() == sizeof interface)
            interface = qFromUnaligned<int>(value.data());
    });
    return interface;
}

} // namespace

ClientWaker::ClientWaker(const AddressesByDriver &held, bool followsOtherMaster)
    : m_held(held)
    , m_followsOtherMaster(followsOtherMaster)
    , m_tenureBeganAt(clusterNow())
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
            m_rounds.front().push_back({.connection = connection,
                .isOfBusyHost = ++m_addedByClient[connection.client] > kChallengeAcksMin});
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
    m_addedByClient.clear();
    m_rounds = {};
    m_sender = {};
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
            Tickle tickle = m_rounds[round].front();
            const TcpConnection &connection = tickle.connection;
            const bool isLastRound = round + 1 == kRoundCount;
            m_rounds[round].pop_front();
            if (const int interface = interfaceHolding(m_held, connection.server); interface != 0) {
                // The client may have reconnected from the same port. A tickle in the middle of
                // its handshake could mislead a NAT, so the lookup comes at the last moment.
                std::optional<TcpSocketState> own = sockets.find(connection, interface);
                if (own && own->silentFor <= clusterNow() - m_tenureBeganAt)
                    continue;
                if (own && isDead(*own, tickle, isLastRound)) {
                    sockets.destroy(own->socket);
                    own.reset();
                }
                // A tracking entry from before this tenure is only disproved by the first tickle.
                if (translated && translated->contains(connection, round > 0))
                    continue;
                if (!own || (!own->isOrphan && m_followsOtherMaster))
                    send(connection, interface, tickle.isOfBusyHost && round % 2 == 1);
            }
            if (!isLastRound) {
                tickle.dueAt = now + kTicklePauses[round];
                m_rounds[round + 1].push_back(tickle);
            }
        }
    }
}

/// Judges a socket that has had no valid segment in this tenure. If it is dead, it would keep the
/// kernel from resetting the client.
bool ClientWaker::isDead(const TcpSocketState &state, Tickle &tickle, bool isLastRound) const
{
    // The kernel may still deliver the end of a reply.
    if (state.isOrphan)
        return !state.hasOutput || isLastRound;
    // If the client has reused its port with another master, its answers do not fit this socket.
    // One such segment could also be a keepalive.
    const auto before = std::exchange(tickle.segmentsReceived, state.segmentsReceived);
    return m_followsOtherMaster && before && *before != state.segmentsReceived
        && ++tickle.rejectedAnswers >= 2 && (!state.hasInput || isLastRound);
}

void ClientWaker::send(const TcpConnection &connection, int interface, bool isPlainAck)
{
    m_sender.sendToClient(
        {connection, std::uint8_t(isPlainAck ? TH_ACK : TH_SYN | TH_ACK)}, interface);
}

void ClientWaker::wakeOwnClients()
{
    std::map<IpAddress, QHostAddress> addresses;
    for (const auto &[driver, held] : m_held) {
        for (const IpAddress &address : held->addresses)
            addresses.emplace(address, address.toHostAddress());
    }
    std::vector<TcpConnection> connections;
    TcpSockets sockets;
    sockets.list(addresses, TcpSockets::End::Remote,
        [&](const TcpSocket &socket) { connections.push_back(socket.connection.reversed()); });
    if (mayHaveNatConnections(m_held))
        NatConnections().list(NatConnections::Kind::Source,
            [&](const NatConnections::Entry &entry) { connections.push_back(entry.connection); });
    // Only the previous master's list names the guests that this machine routes without NAT.
    std::map<IpAddress, int> routes;
    for (const TcpConnection &connection :
        m_endsAt == kNever ? waiting() : std::vector<TcpConnection>()) {
        const auto [route, isNew] = routes.try_emplace(connection.client);
        if (isNew)
            route->second = interfaceTowardsClient(connection);
        if (route->second != interfaceHolding(m_held, connection.server))
            connections.push_back(connection);
    }
    for (const TcpConnection &connection : connections) {
        const int interface = interfaceHolding(m_held, connection.server);
        if (interface != 0 && !sockets.find(connection, interface))
            send(connection, interface);
    }
}

} // namespace clustd::drivers
