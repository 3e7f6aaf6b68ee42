#include "drivers/vip/listening_sockets.h"

#include "util/route_socket.h"
#include "util/socket_table.h"

#include <QtEndian>

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ListeningSocket listeningSocketIn(const RouteReply &reply)
{
    const auto body = reply.body<inet_diag_msg>();
    const auto v6Only = reply.attribute<inet_diag_msg>(INET_DIAG_SKV6ONLY);
    const auto cgroup = reply.attribute<inet_diag_msg>(INET_DIAG_CGROUP_ID);
    return {body.idiag_family == AF_INET
            ? QHostAddress(qFromBigEndian(body.id.idiag_src[0]))
            : QHostAddress(reinterpret_cast<const quint8 *>(body.id.idiag_src)),
        qFromBigEndian(body.id.idiag_sport), !v6Only.empty() && v6Only.front() != std::byte{0},
        cgroup.size() == sizeof(quint64) ? qFromUnaligned<quint64>(cgroup.data()) : 0,
        body.idiag_inode};
}

bool ListeningSocket::receivesAt(const QHostAddress &destination) const
{
    const bool isToV4 = destination.protocol() == QAbstractSocket::IPv4Protocol;
    if (address == QHostAddress::AnyIPv6)
        return !isToV4 || !isV6Only;
    return address.isEqual(destination, QHostAddress::ConvertV4MappedToIPv4)
        || (isToV4 && address.isEqual(QHostAddress::AnyIPv4, QHostAddress::ConvertV4MappedToIPv4));
}

std::vector<ListeningSocket> readListeningSockets(bool isUdp)
{
    const auto state = isUdp ? SocketEntry::State::Unconnected : SocketEntry::State::Listening;
    std::vector<ListeningSocket> sockets;
    RouteSocket kernel(0, NETLINK_SOCK_DIAG);
    const auto list = [&](quint8 family) {
        inet_diag_req_v2 request{};
        request.sdiag_family = family;
        request.sdiag_protocol = isUdp ? IPPROTO_UDP : IPPROTO_TCP;
        request.idiag_states = 1U << unsigned(state);
        return kernel.ask(RouteRequest(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request),
            [&sockets](const RouteReply &reply) { sockets.push_back(listeningSocketIn(reply)); });
    };
    if (list(AF_INET) == 0 && list(AF_INET6) == 0)
        return sockets;
    for (const SocketEntry &entry : readSocketTable(isUdp ? u"udp"_s : u"tcp"_s)) {
        if (entry.state == state)
            sockets.push_back({entry.localAddress, entry.localPort, false});
    }
    return sockets;
}

} // namespace clustd::drivers
