#include "drivers/vip/drain/outgoing_drain.h"

#include "drivers/vip/drain/drain_rules.h"
#include "util/clock.h"

#include <net/if.h>

#include <linux/netfilter.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// By this reply the new master has announced the addresses.
constexpr int kRepliesUntilAnnounced = 2;
/// A later SYN shows that a router has missed the announcement, and more may follow in this time.
constexpr std::chrono::seconds kSynQuietDuration{2};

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

OutgoingDrain::OutgoingDrain(const SharedAddresses &held, ConnectionScanner scanner,
    ConnectionRefuser &refuser, Duration duration)
    : m_held(held)
    , m_addresses{{held->driver, held}}
    , m_duration(duration)
    , m_beganAt(clusterNow())
    , m_scanner(std::move(scanner))
    , m_refuser(refuser)
    , m_judge(refuser, held->interface.index)
{
}

QString OutgoingDrain::begin(QDeadlineTimer deadline)
{
    if (!m_held->interface.mac)
        return u"the interface is not an Ethernet interface"_s;
    // The rules must outlast the last renewal of the addresses.
    const DrainTable table{m_footprint->tableName(), m_held->addresses,
        std::chrono::ceil<std::chrono::seconds>(m_duration) + 2 * DrainFootprint::kKeptLifetime};
    QString why = m_footprint->load(drainingRules(table, ownAddressBeside(*m_held)), deadline);
    if (why.isEmpty())
        why = m_held->state == HeldAddresses::State::Held ? m_footprint->keep(m_held->addresses)
                                                          : u"the old master has been fenced"_s;
    m_refuser.watch(m_addresses);
    // The route to the clients may go with the addresses, so the refuser needs its records now.
    m_refuser.record(scan().connections(), *m_held, deadline);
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
    const std::optional<std::uint64_t> arrived
        = m_footprint->readCounter(NFPROTO_INET, "forwarded");
    if (!arrived)
        return u"another program has deleted the old master's nftables table"_s;
    m_arrived = *arrived;
    m_refuser.watch(m_addresses);
    m_refuser.readPackets();
    const ConnectionScanner::Scan found = scan();
    if (m_replyCount > 0) {
        const std::vector<TcpConnection> broken
            = m_judge.findBroken(found.sockets, found.translated);
        m_brokenCount += std::ssize(broken);
        reset(broken);
    }
    // A single client may simply have gone.
    if (m_brokenCount > 1 && m_brokenCount >= std::ssize(m_known) && m_connectionCount == 0)
        return kWhyBroken.toString();
    return elapsed() < m_duration ? m_footprint->keep(m_held->addresses) : QString();
}

ConnectionScanner::Scan OutgoingDrain::scan()
{
    ConnectionScanner::Scan found = m_scanner.scan(m_addresses);
    // A client may use its port again, once the kernel has forgotten the connection that was reset.
    std::set<TcpConnection> stillListed;
    const auto isReset = [&](const TcpConnection &connection) {
        return m_reset.contains(connection) && stillListed.insert(connection).second;
    };
    std::erase_if(
        found.sockets, [&](const TcpSocket &socket) { return isReset(socket.connection); });
    std::erase_if(found.translated, isReset);
    m_reset = std::move(stillListed);

    const std::vector<TcpConnection> connections = found.connections();
    for (const TcpConnection &connection : connections) {
        if (m_known.size() < kConnectionsMax && m_known.insert(connection).second
            && m_heardAt != kNever)
            m_new.push_back(connection);
    }
    m_connectionCount = std::ssize(connections);
    return found;
}

void OutgoingDrain::recordReply()
{
    m_heardAt = clusterNow();
    if (++m_replyCount == kRepliesUntilAnnounced)
        m_announcedAt = m_heardAt;
}

/// A socket stays if the service has yet to read its data.
void OutgoingDrain::reset(const std::vector<TcpConnection> &connections)
{
    TcpSockets kernel;
    for (const TcpConnection &connection : connections) {
        m_refuser.reset(connection);
        m_reset.insert(connection);
        if (const auto found = kernel.find(connection, m_held->interface.index);
            found && !found->hasInput)
            kernel.destroy(found->socket);
    }
    m_resetCount += std::ssize(connections);
    m_connectionCount -= std::ssize(connections);
}

/// Programs on this machine can open connections until the addresses have gone.
void OutgoingDrain::end()
{
    reset(scan().connections());
    m_footprint.reset();
    reset(scan().connections());
}

bool OutgoingDrain::isOver() const
{
    const Instant lastSynAt = m_refuser.lastSynAt(*m_held);
    const bool isAsked = lastSynAt > m_announcedAt && clusterNow() - lastSynAt < kSynQuietDuration;
    return elapsed() >= m_duration
        || (m_connectionCount == 0 && m_replyCount > kRepliesUntilAnnounced && !isAsked);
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
