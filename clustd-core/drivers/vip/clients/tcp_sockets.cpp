#include "drivers/vip/clients/tcp_sockets.h"

#include <QtEndian>

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace clustd::drivers {

namespace {

/// In the other states, the peer has acknowledged the end of the connection, or has not seen its
/// beginning.
constexpr unsigned kOpenStates = 1U << TCP_SYN_RECV | 1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT
    | 1U << TCP_FIN_WAIT1 | 1U << TCP_CLOSING | 1U << TCP_LAST_ACK;

/// The older form of the request lists both address families in one pass over the kernel's hash
/// table. On an idle machine, that pass is nearly the whole cost.
RouteRequest socketListRequest(unsigned states)
{
    inet_diag_req request{};
    request.idiag_states = states;
    return {TCPDIAG_GETSOCK, NLM_F_DUMP, request};
}

RouteRequest requestForSocket(std::uint16_t type, const TcpSocket &socket)
{
    const TcpConnection &connection = socket.connection;
    inet_diag_req_v2 request{};
    request.sdiag_family = connection.server.isV6() ? AF_INET6 : AF_INET;
    request.sdiag_protocol = IPPROTO_TCP;
    request.id.idiag_sport = qToBigEndian(connection.serverPort);
    request.id.idiag_dport = qToBigEndian(connection.clientPort);
    const auto server = connection.server.bytes();
    const auto client = connection.client.bytes();
    std::memcpy(request.id.idiag_src, server.data(), server.size());
    std::memcpy(request.id.idiag_dst, client.data(), client.size());
    request.id.idiag_if = socket.boundInterface;
    std::ranges::copy(socket.cookie, request.id.idiag_cookie);
    return {type, 0, request};
}

TcpSocket connectedSocketIn(const inet_diag_msg &body)
{
    const auto address = [&body](const std::uint32_t *words) {
        return IpAddress({reinterpret_cast<const std::uint8_t *>(words),
            body.idiag_family == AF_INET ? 4U : 16U});
    };
    return {{address(body.id.idiag_src), address(body.id.idiag_dst),
                qFromBigEndian(body.id.idiag_sport), qFromBigEndian(body.id.idiag_dport)},
        body.id.idiag_if, body.idiag_inode, {body.id.idiag_cookie[0], body.id.idiag_cookie[1]}};
}

} // namespace

void TcpSockets::list(const std::function<void(const ListeningSocket &)> &onListener,
    const std::function<void(const TcpSocket &)> &onConnection)
{
    m_kernel.ask(socketListRequest(1U << TCP_LISTEN | kOpenStates), [&](const RouteReply &reply) {
        const auto body = reply.body<inet_diag_msg>();
        if (body.idiag_state == TCP_LISTEN)
            onListener(listeningSocketIn(reply));
        else
            onConnection(connectedSocketIn(body));
    });
}

bool TcpSockets::contains(const TcpConnection &connection, int interface)
{
    const TcpSocket wanted{
        connection, std::uint32_t(interface), 0, {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    bool isFound = false;
    // If no connection matches, the kernel answers with the port's listener.
    m_kernel.ask(requestForSocket(SOCK_DIAG_BY_FAMILY, wanted), [&](const RouteReply &reply) {
        isFound = reply.body<inet_diag_msg>().idiag_state != TCP_LISTEN;
    });
    return isFound;
}

int TcpSockets::destroy(const TcpSocket &socket)
{
    // Without the cookie, the kernel would destroy the listener in place of a closed connection.
    return m_kernel.ask(requestForSocket(SOCK_DESTROY, socket));
}

bool TcpSockets::canList()
{
    return m_kernel.ask(socketListRequest(0)) == 0;
}

bool TcpSockets::canDestroy()
{
    return destroy({}) != EOPNOTSUPP; // No socket has the port 0.
}

} // namespace clustd::drivers
