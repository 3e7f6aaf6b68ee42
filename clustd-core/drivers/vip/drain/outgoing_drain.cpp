#include "drivers/vip/drain/outgoing_drain.h"

#include "drivers/vip/drain/drain_rules.h"
#include "util/clock.h"

#include <net/if.h>

#include <linux/netfilter.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// By this reply the new master has announced the addresses, so clients no longer connect here.
constexpr int kRepliesUntilAnnounced = 3;
constexpr int kRepliesWithTicklesMax = 6;
constexpr std::ptrdiff_t kSampledConnectionsMax = 8;

/// Returns another IPv4 address of the interface, if possible from the subnet of a virtual IP.
QHostAddress ownAddressBeside(const HeldAddresses &held)
{
    std::optional<QHostAddress> best;
    RouteSocket routes;
    eachAddress(routes, [&](const AddressEntry &entry) {
        const IpAddress own(std::span(entry.prefix.bytes).first(4));
        if (entry.interface != held.interface.index || entry.prefix.isV6 || held.contains(own)
            || (entry.flags & IFA_F_SECONDARY) != 0 || entry.scope == RT_SCOPE_HOST)
            return;
        if (!best || std::ranges::any_of(held.addresses, [&](const IpAddress &address) {
                return address.toHostAddress().isInSubnet(own.toHostAddress(), entry.prefix.length);
            }))
            best = own.toHostAddress();
    });
    return best.value_or(QHostAddress::AnyIPv4);
}

} // namespace

OutgoingDrain::OutgoingDrain(
    const SharedAddresses &held, ConnectionScanner scanner, Duration duration)
    : m_held(held)
    , m_addresses{{held->driver, held}}
    , m_duration(duration)
    , m_beganAt(clusterNow())
    , m_scanner(std::move(scanner))
    , m_waker(m_addresses, false)
{
}

QString OutgoingDrain::begin(QDeadlineTimer deadline)
{
    if (!m_held->interface.mac)
        return u"the interface is not an Ethernet interface"_s;
    // The rules must outlast the last renewal of the addresses.
    const DrainTable table{m_footprint.tableName(), m_held->addresses,
        std::chrono::ceil<std::chrono::seconds>(m_duration) + 2 * DrainFootprint::kKeptLifetime};
    QString why = m_footprint.load(drainingRules(table, ownAddressBeside(*m_held)), deadline);
    if (why.isEmpty())
        why = m_held->state == HeldAddresses::State::Held ? m_footprint.keep(m_held->addresses)
                                                          : u"the old master has been fenced"_s;
    scan();
    m_heardAt = clusterNow();
    return why;
}

QString OutgoingDrain::poll()
{
    if (clusterNow() - m_heardAt >= kDrainSilenceTimeout)
        return m_replyCount > 0 ? u"the new master no longer answers"_s
                                : u"no new master has begun to forward in time; it may run an "
                                  u"older release, or lack the key 'drain'"_s;
    // The cluster may use another interface, so the messages do not prove that this one works.
    RouteSocket routes;
    if (NetworkInterface link; findInterface(routes, m_held->interface.name.data(), link) != 0
        || (link.flags & IFF_RUNNING) == 0)
        return u"the old master's interface has lost its link"_s;
    const std::optional<std::uint64_t> arrived = m_footprint.readCounter(NFPROTO_INET, "forwarded");
    if (!arrived)
        return u"another program has deleted the old master's nftables table"_s;
    m_arrived = *arrived;
    provokePackets(scan());
    QString why = elapsed() < m_duration ? m_footprint.keep(m_held->addresses) : QString();
    if (why.isEmpty() && m_replyCount > 0 && !std::exchange(m_areRoutesChecked, true))
        why = checkRoutes();
    return why;
}

/// Programs on this machine reach its own service during the drain. Their new connections do not
/// count, because they would never let the drain end.
std::vector<TcpSocket> OutgoingDrain::scan()
{
    ConnectionScanner::Scan found = m_scanner.scan(m_addresses);
    std::vector<TcpConnection> connections = std::move(found.translated);
    std::ranges::transform(found.sockets, std::back_inserter(connections), &TcpSocket::connection);
    const bool isFirst = m_heardAt == kNever;
    std::erase_if(connections, [&](const TcpConnection &connection) {
        return !isFirst && m_held->contains(connection.client) && !m_known.contains(connection);
    });
    for (const TcpConnection &connection : connections) {
        if (m_known.size() < kConnectionsMax && m_known.insert(connection).second && !isFirst)
            m_new.push_back(connection);
    }
    m_connectionCount = std::ssize(connections);
    return std::move(found.sockets);
}

/// Idle clients would not reveal that the forwarding fails, so a few of them get a keepalive.
void OutgoingDrain::provokePackets(const std::vector<TcpSocket> &sockets)
{
    if (m_arrived > 0 || m_replyCount == 0 || m_replyCount > kRepliesWithTicklesMax)
        return;
    for (std::ptrdiff_t i = 0; i < std::min(std::ssize(sockets), kSampledConnectionsMax); ++i)
        m_waker.send(sockets[std::size_t(i)].connection, m_held->interface.index, true);
}

/// The route to the clients may have gone with the virtual IP.
QString OutgoingDrain::checkRoutes() const
{
    RouteSocket routes;
    auto connection = m_known.begin();
    for (int i = 0; i < kSampledConnectionsMax && connection != m_known.end(); ++i, ++connection) {
        rtmsg body{};
        body.rtm_family = connection->client.isV6() ? AF_INET6 : AF_INET;
        body.rtm_dst_len = body.rtm_src_len = std::uint8_t(8 * connection->client.bytes().size());
        RouteRequest request(RTM_GETROUTE, 0, body);
        request.add(RTA_DST, std::as_bytes(connection->client.bytes()));
        request.add(RTA_SRC, std::as_bytes(connection->server.bytes()));
        if (routes.ask(request) == ENETUNREACH)
            return u"the old master has no route to its clients without the virtual IP"_s;
    }
    return {};
}

void OutgoingDrain::recordReply()
{
    m_heardAt = clusterNow();
    ++m_replyCount;
}

void OutgoingDrain::resetConnections()
{
    TcpSockets kernel;
    for (const TcpSocket &socket : scan()) {
        const auto found = kernel.find(socket.connection, int(socket.boundInterface));
        if (found && !found->hasInput)
            kernel.destroy(socket);
    }
}

bool OutgoingDrain::isOver() const
{
    return elapsed() >= m_duration
        || (m_connectionCount == 0 && m_replyCount >= kRepliesUntilAnnounced);
}

DrainMessage OutgoingDrain::message() const
{
    const MacAddress mac = m_held->interface.mac.value_or(MacAddress());
    return {DrainMessage::Kind::Draining, m_held->driver, m_held->token,
        QByteArrayView(mac).toByteArray(), std::max(m_duration - elapsed(), Duration::zero()),
        m_arrived};
}

Duration OutgoingDrain::elapsed() const
{
    return clusterNow() - m_beganAt;
}

std::vector<TcpConnection> OutgoingDrain::takeNewConnections()
{
    return std::exchange(m_new, {});
}

} // namespace clustd::drivers
