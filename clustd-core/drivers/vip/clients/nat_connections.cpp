#include "drivers/vip/clients/nat_connections.h"

#include "util/read_file.h"

#include <QtEndian>

#include <initializer_list>
#include <optional>

#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

using AttributeValue = std::span<const std::byte>;

RouteRequest conntrackRequest(std::uint16_t type, std::uint16_t flags, std::uint8_t family)
{
    return {std::uint16_t(NFNL_SUBSYS_CTNETLINK << 8U | type), flags,
        nfgenmsg{family, NFNETLINK_V0, 0}};
}

/// Follows @p path through nested attributes. The result is empty if one of them is missing.
AttributeValue nestedAttribute(AttributeValue value, std::initializer_list<std::uint16_t> path)
{
    for (const std::uint16_t type : path)
        value = RouteReply(value.data(), value.size()).find(0, type);
    return value;
}

template <typename Number> Number numberIn(AttributeValue value)
{
    return value.size() == sizeof(Number) ? qFromBigEndian<Number>(value.data()) : Number{};
}

std::optional<NatConnections::Entry> natEntryIn(const RouteReply &reply, quint32 translation)
{
    const AttributeValue original = reply.attribute<nfgenmsg>(CTA_TUPLE_ORIG);
    const auto status = numberIn<quint32>(reply.attribute<nfgenmsg>(CTA_STATUS));
    if ((status & translation) == 0
        || numberIn<quint8>(nestedAttribute(original, {CTA_TUPLE_PROTO, CTA_PROTO_NUM}))
            != IPPROTO_TCP)
        return std::nullopt;
    const bool isV6 = reply.body<nfgenmsg>().nfgen_family == AF_INET6;
    const auto address = [original](std::uint16_t type) {
        const AttributeValue value = nestedAttribute(original, {CTA_TUPLE_IP, type});
        return IpAddress({reinterpret_cast<const std::uint8_t *>(value.data()), value.size()});
    };
    const auto port = [](AttributeValue tuple, std::uint16_t type) {
        return numberIn<quint16>(nestedAttribute(tuple, {CTA_TUPLE_PROTO, type}));
    };
    return NatConnections::Entry{
        {address(isV6 ? CTA_IP_V6_DST : CTA_IP_V4_DST),
            address(isV6 ? CTA_IP_V6_SRC : CTA_IP_V4_SRC), port(original, CTA_PROTO_DST_PORT),
            port(original, CTA_PROTO_SRC_PORT)},
        port(reply.attribute<nfgenmsg>(CTA_TUPLE_REPLY), CTA_PROTO_SRC_PORT),
        numberIn<quint8>(nestedAttribute(reply.attribute<nfgenmsg>(CTA_PROTOINFO),
            {CTA_PROTOINFO_TCP, CTA_PROTOINFO_TCP_STATE})),
        (status & IPS_ASSURED) != 0};
}

} // namespace

bool NatConnections::isTracking()
{
    return readFileOrEmpty(u"/proc/sys/net/netfilter/nf_conntrack_count"_s).trimmed().toLong() > 0;
}

void NatConnections::list(Kind kind, const std::function<void(const Entry &)> &onEntry)
{
    const quint32 translation = kind == Kind::Source ? IPS_SRC_NAT : IPS_DST_NAT;
    RouteRequest request = conntrackRequest(IPCTNL_MSG_CT_GET, NLM_F_DUMP, AF_UNSPEC);
    request.add(CTA_STATUS, qToBigEndian(translation)); // Linux 5.15 filters by it.
    m_kernel.ask(request, [&](const RouteReply &reply) {
        const std::optional<Entry> entry = natEntryIn(reply, translation);
        if (entry && entry->isAssured && entry->state >= TCP_CONNTRACK_ESTABLISHED
            && entry->state <= TCP_CONNTRACK_CLOSE_WAIT)
            onEntry(*entry);
    });
}

bool NatConnections::contains(const TcpConnection &connection, bool trustsEstablished)
{
    const bool isV6 = connection.server.isV6();
    RouteRequest request = conntrackRequest(IPCTNL_MSG_CT_GET, 0, isV6 ? AF_INET6 : AF_INET);
    const std::size_t tuple = request.begin(CTA_TUPLE_ORIG | NLA_F_NESTED);
    const std::size_t addresses = request.begin(CTA_TUPLE_IP | NLA_F_NESTED);
    request.add(isV6 ? CTA_IP_V6_SRC : CTA_IP_V4_SRC, std::as_bytes(connection.client.bytes()));
    request.add(isV6 ? CTA_IP_V6_DST : CTA_IP_V4_DST, std::as_bytes(connection.server.bytes()));
    request.end(addresses);
    const std::size_t ports = request.begin(CTA_TUPLE_PROTO | NLA_F_NESTED);
    request.add(CTA_PROTO_NUM, std::uint8_t{IPPROTO_TCP});
    request.add(CTA_PROTO_SRC_PORT, qToBigEndian(connection.clientPort));
    request.add(CTA_PROTO_DST_PORT, qToBigEndian(connection.serverPort));
    request.end(ports);
    request.end(tuple);
    bool isFound = false;
    m_kernel.ask(request, [&](const RouteReply &reply) {
        const std::optional<Entry> entry = natEntryIn(reply, IPS_DST_NAT);
        isFound = entry
            && (entry->state < TCP_CONNTRACK_ESTABLISHED
                || (entry->state == TCP_CONNTRACK_ESTABLISHED && entry->isAssured
                    && trustsEstablished));
    });
    return isFound;
}

bool NatConnections::canList()
{
    return m_kernel.ask(conntrackRequest(IPCTNL_MSG_CT_GET_STATS, 0, AF_UNSPEC)) == 0;
}

} // namespace clustd::drivers
