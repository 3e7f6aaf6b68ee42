#include "drivers/vip/announcer.h"

#include "drivers/contract/interface_address.h"

#include <QFile>
#include <QStringList>
#include <QtEndian>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <ranges>

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr std::array kRepeatAfter{100ms, 900ms, 9000ms}; ///< Each from the one before
constexpr std::chrono::milliseconds kDefendEvery = 10s; ///< RFC 5227, 2.4 c
constexpr std::chrono::milliseconds kAskEvery = 60s;
constexpr std::chrono::milliseconds kAskRivalEvery = 2s;
constexpr std::chrono::milliseconds kAcceptPollInterval = 1ms;
constexpr int kSilencesMax = 2; ///< A packet may get lost
constexpr int kReadAtOnce = 64;
/// Holds the three packets for each of 256 addresses until a slow interface has sent them.
constexpr int kSendBufferBytes = 1024 * 1024;
constexpr std::size_t kPacketMost = 1500;
constexpr int kHopsOnLink = 255; ///< What comes from elsewhere has lost some (RFC 4861, 7.1.2)
/// With two ARP packets per address, this is 50 packets a second.
constexpr std::chrono::milliseconds kPacedAddressInterval = 40ms;
constexpr std::chrono::milliseconds kPacedPassDelay = 2s; ///< The first three bursts are over.
constexpr std::size_t kPacedPasses = 2;
constexpr std::size_t kUnpacedAddressesMax = 4;

/// The addresses of all announcers in this process, which share the pace.
std::atomic<std::size_t> announcedAddressCount = 0;

QString textOf(const IpPrefix &address)
{
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(address.isV6 ? AF_INET6 : AF_INET, address.bytes.data(), text.data(), text.size());
    return QString::fromLatin1(text.data());
}

template <typename T> bool setOption(const Descriptor &socket, int level, int name, const T &value)
{
    return setsockopt(socket.get(), level, name, &value, sizeof value) == 0;
}

/// Neighbours take a machine that does not say so off their list of routers.
bool isRouter(const NetworkInterface &interface)
{
    QFile file(u"/proc/sys/net/ipv6/conf/%1/forwarding"_s.arg(
        QString::fromLocal8Bit(interface.name.data())));
    return file.open(QIODevice::ReadOnly) && file.readAll().trimmed() != "0";
}

/// Linux reports a new IPv6 address before it has added the local route, so this asks for the
/// route.
bool acceptsPackets(const NetworkInterface &interface, const IpPrefix &address)
{
    rtmsg body{};
    body.rtm_family = AF_INET6;
    body.rtm_dst_len = 128;
    RouteRequest request(RTM_GETROUTE, 0, body);
    request.add(RTA_DST, address.bytes);
    request.add(RTA_IIF, interface.index);
    bool isLocal = false;
    RouteSocket().ask(request, [&isLocal](const RouteReply &reply) {
        isLocal = reply.body<rtmsg>().rtm_type == RTN_LOCAL;
    });
    return isLocal;
}

/// All who may have @p address listen to it (RFC 4291, 2.7.1).
IpPrefix solicitedNode(const IpPrefix &address)
{
    IpPrefix group;
    group.isV6 = true;
    group.bytes = {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, address.bytes[13],
        address.bytes[14], address.bytes[15]};
    return group;
}

IpPrefix allNodes()
{
    IpPrefix group;
    group.isV6 = true;
    group.bytes = {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    return group;
}

/// A message of recvmsg() or sendmsg() with room for what IPv6 says beside it.
struct Envelope
{
    alignas(cmsghdr) std::array<std::byte, 64> beside{};
    iovec part{};
    msghdr message{};

    explicit Envelope(std::span<std::byte> bytes)
        : part{bytes.data(), bytes.size()}
    {
        message.msg_iov = &part;
        message.msg_iovlen = 1;
        message.msg_control = beside.data();
        message.msg_controllen = beside.size();
    }
    Envelope(const Envelope &) = delete;
    Envelope &operator=(const Envelope &) = delete;
};

bool isFromLink(msghdr &message)
{
    const cmsghdr *head = CMSG_FIRSTHDR(&message);
    int hops = 0;
    if (head != nullptr && head->cmsg_level == IPPROTO_IPV6 && head->cmsg_type == IPV6_HOPLIMIT)
        std::memcpy(&hops, CMSG_DATA(head), sizeof hops);
    return hops == kHopsOnLink;
}

} // namespace

Announcer::Announcer(QObject *parent)
    : QObject(parent)
    , m_repeat(this)
    , m_watch(this)
    , m_paceTimer(this)
    , m_acceptTimer(this)
{
    m_acceptTimer.setInterval(kAcceptPollInterval);
    connect(&m_acceptTimer, &QTimer::timeout, this, &Announcer::announceAccepted);
    m_paceTimer.setSingleShot(true);
    m_repeat.setSingleShot(true);
    m_watch.setSingleShot(true);
    connect(&m_repeat, &QTimer::timeout, this, &Announcer::say);
    connect(&m_watch, &QTimer::timeout, this, &Announcer::watch);
    connect(&m_paceTimer, &QTimer::timeout, this, &Announcer::announceNextPaced);
}

Announcer::~Announcer()
{
    disconnect();
    close();
}

QString Announcer::open(const NetworkInterface &interface, const std::vector<IpPrefix> &addresses)
{
    close();
    m_interface = interface;
    if (!interface.mac)
        return {};
    for (const IpPrefix &address : addresses)
        m_held.push_back({address, {}, 0});
    announcedAddressCount += m_held.size();
    if (openArp() && openDiscovery())
        return {};
    const int error = errno;
    close();
    QString why = QString::fromLocal8Bit(std::strerror(error));
    if (error == EPERM)
        why += u"; clustd needs CAP_NET_RAW (in its unit: CapabilityBoundingSet)"_s;
    else if (error == EAFNOSUPPORT)
        why += u"; clustd's unit must allow AF_PACKET (RestrictAddressFamilies)"_s;
    return u"cannot announce to the neighbours that the address has moved: "_s + why;
}

bool Announcer::openArp()
{
    if (std::ranges::all_of(m_held, [](const Held &one) { return one.address.isV6; }))
        return true;
    static thread_local std::weak_ptr<Ear> shared;
    if (const std::shared_ptr<Ear> open = shared.lock()) {
        m_arp = open;
        m_arp->users.push_back(this);
        return attachArpFilter();
    }
    // Nothing comes before it is bound to a protocol, so nothing passes by the filter.
    m_arp->socket.reset(socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    m_arp->users.push_back(this);
    sockaddr_ll here{};
    here.sll_family = AF_PACKET;
    here.sll_protocol = htons(ETH_P_ARP);
    if (!m_arp->socket.isOpen() || !attachArpFilter()
        || bind(m_arp->socket.get(), reinterpret_cast<const sockaddr *>(&here), sizeof here) != 0)
        return false;
    listen(*m_arp);
    shared = m_arp;
    return true;
}

/// Passes only packets that claim one of our addresses on its interface, however many others are on
/// the link.
bool Announcer::attachArpFilter() const
{
    std::vector<sock_filter> filter{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(ether_arp, arp_spa)}};
    for (const Announcer *user : m_arp->users) {
        for (const Held &held : user->m_held) {
            if (held.address.isV6)
                continue;
            filter.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 2,
                qFromBigEndian<quint32>(held.address.bytes.data())});
            filter.push_back({BPF_LDX | BPF_IMM, 0, 0, quint32(user->m_interface.index)});
            filter.push_back({BPF_JMP | BPF_JA, 0, 0, 0});
        }
    }
    // Each match jumps over the rest, and over the first return. Only BPF_JA reaches that far.
    for (std::size_t at = 3; at < filter.size(); at += 3)
        filter[at].k = quint32(filter.size() - at);
    filter.insert(filter.end(),
        {{BPF_RET | BPF_K, 0, 0, 0},
            {BPF_LD | BPF_W | BPF_ABS, 0, 0, quint32(SKF_AD_OFF + SKF_AD_IFINDEX)},
            {BPF_JMP | BPF_JEQ | BPF_X, 0, 1, 0}, {BPF_RET | BPF_K, 0, 0, kPacketMost},
            {BPF_RET | BPF_K, 0, 0, 0}});
    const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
    return setOption(m_arp->socket, SOL_SOCKET, SO_ATTACH_FILTER, program);
}

bool Announcer::openDiscovery()
{
    if (std::none_of(
            m_held.begin(), m_held.end(), [](const Held &one) { return one.address.isV6; }))
        return true;
    icmp6_filter filter{};
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    m_discovery.socket.reset(
        socket(AF_INET6, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMPV6));
    const Descriptor &it = m_discovery.socket;
    const bool isOpen = it.isOpen() && setOption(it, IPPROTO_ICMPV6, ICMP6_FILTER, filter)
        && setsockopt(it.get(), SOL_SOCKET, SO_BINDTODEVICE, m_interface.name.data(),
               static_cast<socklen_t>(std::strlen(m_interface.name.data())))
            == 0
        && setOption(it, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, kHopsOnLink)
        && setOption(it, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0)
        && setOption(it, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 1);
    m_discovery.users = {this};
    if (isOpen)
        listen(m_discovery);
    return isOpen;
}

void Announcer::listen(Ear &ear)
{
    // Where this is refused, the default buffer still holds the packets of some dozen addresses.
    if (!setOption(ear.socket, SOL_SOCKET, SO_SNDBUFFORCE, kSendBufferBytes))
        setOption(ear.socket, SOL_SOCKET, SO_SNDBUF, kSendBufferBytes);
    ear.notifier = std::make_unique<QSocketNotifier>(ear.socket.get(), QSocketNotifier::Read);
    connect(ear.notifier.get(), &QSocketNotifier::activated, ear.notifier.get(),
        [&ear] { ear.users.front()->readAll(); });
}

void Announcer::setListening(bool isListening)
{
    for (const Ear *ear : {m_arp.get(), &m_discovery}) {
        if (ear->notifier)
            ear->notifier->setEnabled(isListening);
    }
}

void Announcer::close()
{
    m_repeat.stop();
    m_watch.stop();
    m_paceTimer.stop();
    m_acceptTimer.stop();
    setListening(true); // The other users of the ARP socket would wait for our timer.
    std::erase(m_arp->users, this);
    m_arp = std::make_shared<Ear>();
    m_discovery.notifier.reset();
    m_discovery.socket.reset();
    announcedAddressCount -= m_held.size();
    m_held.clear();
    tellConflict();
}

// ---- speaking

void Announcer::follow(const NetworkInterface &interface)
{
    if (interface.index != m_interface.index || !interface.mac || interface.mac == m_interface.mac)
        return;
    m_interface = interface;
    announce();
}

void Announcer::announce()
{
    if (m_held.empty())
        return;
    m_repeats = 0;
    say();
    m_pacedRemaining = kPacedPasses * m_held.size();
    if (!m_paceTimer.isActive())
        m_paceTimer.start(kPacedPassDelay);
}

void Announcer::announceNextPaced()
{
    const std::size_t total = announcedAddressCount;
    if (total <= kUnpacedAddressesMax)
        return;
    // The pass runs backwards, because a router accepts the beginning of a burst.
    const IpPrefix &address = m_held[m_held.size() - 1 - m_pacedCount++ % m_held.size()].address;
    announceAddress(address, address.isV6 && isRouter(m_interface));
    if (--m_pacedRemaining > 0)
        m_paceTimer.start(kPacedAddressInterval * int(total) / int(m_held.size()));
}

void Announcer::announceAddress(const IpPrefix &address, bool isForwarding) const
{
    if (address.isV6) {
        sendDiscovery(
            neighbourAdvertisement(address, *m_interface.mac, isForwarding), allNodes(), address);
        return;
    }
    for (const Packet &packet : arpAnnouncements(address, *m_interface.mac))
        sendArp(packet);
}

void Announcer::say()
{
    // A bond may have got another one.
    RouteSocket routes;
    NetworkInterface now;
    if (findInterface(routes, m_interface.name.data(), now) == 0 && now.index == m_interface.index
        && now.mac)
        m_interface = now;
    m_unannounced = std::ranges::to<std::vector>(std::views::transform(m_held, &Held::address));
    if (m_repeats < kRepeatAfter.size())
        m_repeat.start(kRepeatAfter[m_repeats++]);
    else if (hasRival())
        m_repeat.start(kDefendEvery);
    announceAccepted();
    ask();
}

/// The announcement after a second waits no longer, in case a routing rule hides the answer.
void Announcer::announceAccepted()
{
    const bool isAWayOut = m_discovery.socket.isOpen() && isRouter(m_interface);
    const bool mayWait = m_repeats < kRepeatAfter.size();
    for (const IpPrefix &address : std::exchange(m_unannounced, {})) {
        if (address.isV6 && mayWait && !acceptsPackets(m_interface, address))
            m_unannounced.push_back(address);
        else
            announceAddress(address, isAWayOut);
    }
    if (!m_unannounced.empty()) {
        m_acceptTimer.start();
    } else if (isWaiting()) {
        m_acceptTimer.stop();
        Q_EMIT waitEnded();
    }
}

bool Announcer::hasRival() const
{
    return std::any_of(
        m_held.begin(), m_held.end(), [](const Held &one) { return one.rival.has_value(); });
}

/// Whoever has one of the addresses answers, and is heard.
void Announcer::ask()
{
    for (const Held &held : m_held) {
        if (held.address.isV6)
            sendDiscovery(neighbourSolicitation(held.address, *m_interface.mac),
                solicitedNode(held.address), IpPrefix());
        else
            sendArp(arpProbe(held.address, *m_interface.mac));
    }
    if (!m_watch.isActive())
        m_watch.start(hasRival() ? kAskRivalEvery : kAskEvery);
}

// What cannot be sent now is said again soon, and an interface that is down is news of its own.

void Announcer::sendArp(const Packet &packet) const
{
    sockaddr_ll everybody{};
    everybody.sll_family = AF_PACKET;
    everybody.sll_protocol = htons(ETH_P_ARP);
    everybody.sll_ifindex = m_interface.index;
    everybody.sll_halen = ETH_ALEN;
    std::fill_n(everybody.sll_addr, ETH_ALEN, std::uint8_t{0xff});
    ::sendto(m_arp->socket.get(), packet.data(), packet.size(), MSG_NOSIGNAL,
        reinterpret_cast<const sockaddr *>(&everybody), sizeof everybody);
}

/// @param source all zeroes: an address that the kernel chooses
void Announcer::sendDiscovery(
    const Packet &packet, const IpPrefix &target, const IpPrefix &source) const
{
    sockaddr_in6 to{};
    to.sin6_family = AF_INET6;
    to.sin6_scope_id = static_cast<std::uint32_t>(m_interface.index);
    std::memcpy(&to.sin6_addr, target.bytes.data(), target.bytes.size());

    in6_pktinfo from{};
    from.ipi6_ifindex = static_cast<unsigned>(m_interface.index);
    std::memcpy(&from.ipi6_addr, source.bytes.data(), source.bytes.size());
    Packet bytes = packet;
    Envelope envelope(bytes);
    envelope.message.msg_name = &to;
    envelope.message.msg_namelen = sizeof to;
    envelope.message.msg_controllen = CMSG_SPACE(sizeof from);
    cmsghdr *head = CMSG_FIRSTHDR(&envelope.message);
    head->cmsg_level = IPPROTO_IPV6;
    head->cmsg_type = IPV6_PKTINFO;
    head->cmsg_len = CMSG_LEN(sizeof from);
    std::memcpy(CMSG_DATA(head), &from, sizeof from);
    ::sendmsg(m_discovery.socket.get(), &envelope.message, MSG_NOSIGNAL);
}

// ---- hearing

/// Asks again, and forgets a rival that does not answer any more.
void Announcer::watch()
{
    readAll();
    for (Held &held : m_held) {
        if (held.rival && ++held.silences > kSilencesMax)
            held.rival.reset();
    }
    tellConflict();
    setListening(true);
    ask();
}

void Announcer::readAll()
{
    std::array<std::byte, kPacketMost> bytes;
    for (const Ear *ear : {m_arp.get(), &m_discovery}) {
        for (int i = 0; ear->socket.isOpen() && i < kReadAtOnce; ++i) {
            Envelope envelope(bytes);
            const auto size = ::recvmsg(ear->socket.get(), &envelope.message, 0);
            if (size < 0)
                break;
            const auto packet
                = std::span(std::as_const(bytes)).first(static_cast<std::size_t>(size));
            std::optional<Claim> claim;
            if (ear == m_arp.get())
                claim = claimOfArp(packet);
            else if (isFromLink(envelope.message))
                claim = claimOfAdvertisement(packet);
            if (!claim)
                continue;
            for (Announcer *user : ear->users)
                user->hear(*claim);
        }
    }
}

void Announcer::hear(const Claim &claim)
{
    const auto held = std::find_if(m_held.begin(), m_held.end(), [&claim](const Held &one) {
        return one.address.isV6 == claim.address.isV6 && one.address.bytes == claim.address.bytes;
    });
    if (held == m_held.end())
        return;
    held->silences = 0;
    // Enough for now: whoever floods the link wakes us no more than once in two seconds.
    setListening(false);
    m_watch.start(kAskRivalEvery);
    if (held->rival == claim.mac || isOurs(claim.mac))
        return;
    held->rival = claim.mac;
    tellConflict();
    // Whoever has just learned the other's learns ours again.
    announce();
}

/// Linux answers for all of its addresses on each interface that the same link leads to.
bool Announcer::isOurs(const MacAddress &mac) const
{
    bool isFound = mac == m_interface.mac;
    RouteSocket routes;
    if (!isFound)
        eachInterface(
            routes, [&](const NetworkInterface &one) { isFound = isFound || one.mac == mac; });
    return isFound;
}

/// By the address at which this machine knows it too, such as that of a machine of the cluster.
QString Announcer::nameOf(const MacAddress &mac) const
{
    QString address;
    RouteSocket routes;
    routes.ask(RouteRequest(RTM_GETNEIGH, NLM_F_DUMP, ndmsg{}), [&](const RouteReply &reply) {
        const auto entry = reply.body<ndmsg>();
        const std::span<const std::byte> there = reply.attribute<ndmsg>(NDA_LLADDR);
        const std::span<const std::byte> host = reply.attribute<ndmsg>(NDA_DST);
        const auto wanted = std::as_bytes(std::span(mac));
        IpPrefix one{.isV6 = entry.ndm_family == AF_INET6};
        if (reply.type() != RTM_NEWNEIGH || entry.ndm_ifindex != m_interface.index || host.empty()
            || host.size() > one.bytes.size()
            || !std::equal(there.begin(), there.end(), wanted.begin(), wanted.end()))
            return;
        std::memcpy(one.bytes.data(), host.data(), host.size());
        const bool isHeld = std::any_of(m_held.begin(), m_held.end(), [&one](const Held &held) {
            return held.address.isV6 == one.isV6 && held.address.bytes == one.bytes;
        });
        if (!isHeld && (address.isEmpty() || !one.isV6))
            address = textOf(one);
    });
    const QString text
        = u"the machine with the MAC address "_s + QString::fromStdString(macText(mac));
    return address.isEmpty() ? text : u"%1 (%2)"_s.arg(text, address);
}

void Announcer::tellConflict()
{
    QStringList rivals;
    for (const Held &held : m_held) {
        if (held.rival)
            rivals
                += u"%1 also answers for %2, so some clients reach it: run 'ip address del %2/%3 "
                   u"dev %4' there, or use another address for the service. If keepalived or "
                   u"another clustd runs there, stop that instead"_s
                       .arg(nameOf(*held.rival), textOf(held.address))
                       .arg(held.address.length)
                       .arg(QString::fromLocal8Bit(m_interface.name.data()));
    }
    const QString what = joinFirstFew(rivals, u"; "_s);
    if (what != std::exchange(m_conflict, what))
        Q_EMIT conflictChanged(what);
}

} // namespace clustd::drivers
