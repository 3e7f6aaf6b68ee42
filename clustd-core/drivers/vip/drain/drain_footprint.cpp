#include "drivers/vip/drain/drain_footprint.h"

#include "drivers/vip/forwarding_rules.h"
#include "guard/addresses.h"
#include "util/interfaces.h"
#include "util/run_to_end.h"

#include <QRandomGenerator>
#include <QtEndian>

#include <set>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr QByteArrayView kDrainTablePrefix("clustd_drain_");
constexpr int kLoopbackInterface = 1; ///< The interface index of `lo` in every network namespace.
constexpr std::uint32_t kDrainNumberMin = 1'000'000'000; ///< Above any metric in ordinary use.

QByteArray drainTableName(std::uint32_t number)
{
    return kDrainTablePrefix.toByteArray() + QByteArray::number(number);
}

/// Returns a closed descriptor if another process holds the lock.
Descriptor lockDrain(std::uint32_t number)
{
    sockaddr_un name{};
    name.sun_family = AF_UNIX;
    std::ranges::copy(drainTableName(number), &name.sun_path[1]);
    Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (::bind(socket.get(), reinterpret_cast<const sockaddr *>(&name), sizeof name) != 0)
        socket.reset();
    return socket;
}

RouteRequest nftRequest(std::uint16_t type, std::uint8_t family, std::uint16_t flags = 0)
{
    return {
        std::uint16_t(NFNL_SUBSYS_NFTABLES << 8U | type), flags, nfgenmsg{family, NFNETLINK_V0, 0}};
}

void addNftName(RouteRequest &request, std::uint16_t type, const QByteArray &name)
{
    request.add(type, std::as_bytes(std::span(name.constData(), std::size_t(name.size()) + 1)));
}

/// It uses netlink, so the end of a drain does not depend on the program `nft`.
void deleteDrainTables(std::uint32_t number)
{
    const RouteSocket kernel(0, NETLINK_NETFILTER);
    const nfgenmsg subsystem{AF_UNSPEC, NFNETLINK_V0, qToBigEndian<quint16>(NFNL_SUBSYS_NFTABLES)};
    for (const std::uint8_t family : {NFPROTO_NETDEV, NFPROTO_ARP, NFPROTO_INET}) {
        RouteRequest request = nftRequest(NFT_MSG_DELTABLE, family);
        addNftName(request, NFTA_TABLE_NAME, drainTableName(number));
        std::vector<std::byte> batch;
        for (const RouteRequest &part : {RouteRequest(NFNL_MSG_BATCH_BEGIN, 0, subsystem), request,
                 RouteRequest(NFNL_MSG_BATCH_END, 0, subsystem)}) {
            std::ranges::copy(part.bytes(), std::back_inserter(batch));
            batch.resize(NLMSG_ALIGN(batch.size()));
        }
        ::send(kernel.descriptor(), batch.data(), batch.size(), MSG_NOSIGNAL);
    }
}

/// The addresses go first, because the tables keep the machine from claiming them.
void removeDrainFootprint(std::uint32_t number)
{
    std::vector<IpPrefix> kept;
    ifaddrmsg loopback{};
    loopback.ifa_index = kLoopbackInterface;
    RouteSocket().ask(
        RouteRequest(RTM_GETADDR, NLM_F_DUMP, loopback), [&](const RouteReply &reply) {
            const std::optional<AddressEntry> entry = addressIn(reply);
            if (entry
                && std::ranges::equal(reply.attribute<ifaddrmsg>(IFA_RT_PRIORITY),
                    std::as_bytes(std::span(&number, 1))))
                kept.push_back(entry->prefix);
        });
    static_cast<void>(guard::removeAddresses("lo", kept)); // Otherwise their lifetime ends them.
    deleteDrainTables(number);
}

} // namespace

DrainFootprint::DrainFootprint()
    : m_number(QRandomGenerator::system()->bounded(kDrainNumberMin, 2 * kDrainNumberMin))
    , m_lock(lockDrain(m_number))
{
}

DrainFootprint::~DrainFootprint()
{
    removeDrainFootprint(m_number);
}

void DrainFootprint::removeLeftovers()
{
    std::set<std::uint32_t> numbers;
    RouteSocket(0, NETLINK_NETFILTER)
        .ask(nftRequest(NFT_MSG_GETTABLE, AF_UNSPEC, NLM_F_DUMP), [&](const RouteReply &reply) {
            const QByteArrayView name(reply.attribute<nfgenmsg>(NFTA_TABLE_NAME));
            if (name.startsWith(kDrainTablePrefix))
                numbers.insert(name.sliced(kDrainTablePrefix.size()).chopped(1).toUInt());
        });
    for (const std::uint32_t number : numbers) {
        if (number >= kDrainNumberMin && lockDrain(number).isOpen())
            removeDrainFootprint(number);
    }
}

QString DrainFootprint::tableName() const
{
    return QString::fromLatin1(drainTableName(m_number));
}

QString DrainFootprint::load(const QString &rules, QDeadlineTimer deadline) const
{
    const QString nft = findFirewallProgram(u"nft"_s);
    if (nft.isEmpty())
        return u"the program nft is missing; install the package nftables"_s;
    const ProgramResult result
        = runToEnd({nft, rules}, {.timeout = std::chrono::milliseconds(deadline.remainingTime())});
    if (result.hasSucceeded())
        return deadline.hasExpired() ? u"nft has taken too long"_s : QString();
    return u"nft has failed: "_s
        + (result.hasFinished() ? QString::fromLocal8Bit(result.errorOutput).section(u'\n', 0, 0)
                                : result.failure);
}

std::optional<std::uint64_t> DrainFootprint::readCounter(
    std::uint8_t family, const char *name) const
{
    RouteRequest request = nftRequest(NFT_MSG_GETOBJ, family);
    addNftName(request, NFTA_OBJ_TABLE, drainTableName(m_number));
    addNftName(request, NFTA_OBJ_NAME, name);
    request.add(NFTA_OBJ_TYPE, qToBigEndian<quint32>(NFT_OBJECT_COUNTER));
    std::optional<std::uint64_t> count;
    RouteSocket(0, NETLINK_NETFILTER).ask(request, [&count](const RouteReply &reply) {
        const auto data = reply.attribute<nfgenmsg>(NFTA_OBJ_DATA);
        const auto packets = RouteReply(data.data(), data.size()).find(0, NFTA_COUNTER_PACKETS);
        if (packets.size() == sizeof(quint64))
            count = qFromBigEndian<quint64>(packets.data());
    });
    return count;
}

QString DrainFootprint::keep(const std::vector<IpAddress> &addresses)
{
    RouteSocket routes;
    // A server behind a load balancer may have the address on `lo` already. That one must stay.
    const bool isRenewal = std::exchange(m_isKeeping, true);
    for (const IpAddress &address : addresses) {
        ifaddrmsg body{};
        body.ifa_family = address.isV6() ? AF_INET6 : AF_INET;
        body.ifa_index = kLoopbackInterface;
        body.ifa_prefixlen = std::uint8_t(8 * address.bytes().size());
        body.ifa_scope = RT_SCOPE_HOST;
        ifa_cacheinfo lifetimes{};
        lifetimes.ifa_valid = kKeptLifetime.count();
        RouteRequest request(
            RTM_NEWADDR, NLM_F_CREATE | (isRenewal ? NLM_F_REPLACE : NLM_F_EXCL), body);
        request.add(IFA_LOCAL, std::as_bytes(address.bytes()));
        request.add(IFA_FLAGS, std::uint32_t{IFA_F_NODAD | IFA_F_NOPREFIXROUTE});
        request.add(IFA_CACHEINFO, lifetimes);
        request.add(IFA_RT_PRIORITY, m_number);
        if (const int error = routes.ask(request); error != 0)
            return u"%1 cannot be added to lo: %2"_s.arg(
                address.toHostAddress().toString(), qt_error_string(error));
    }
    return {};
}

} // namespace clustd::drivers
