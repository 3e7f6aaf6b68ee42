#include "drivers/vip/clients/tcp_sockets.h"

#include <QtEndian>

#include <ranges>

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace clustd::drivers {

namespace {

/// In the other states, the peer has acknowledged the end of the connection, or has not seen its
/// beginning. In FIN-WAIT-2, a process that still has its socket can receive the rest of an upload.
constexpr unsigned kOpenStates = 1U << TCP_SYN_RECV | 1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT
    | 1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSING | 1U << TCP_LAST_ACK;
constexpr unsigned kClosingStates = 1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSING
    | 1U << TCP_LAST_ACK | 1U << TCP_TIME_WAIT;
constexpr std::chrono::seconds kTimeWaitDuration{60};
/// Less than this fits into the receive buffer of the server behind a proxy.
constexpr quint64 kUploadBytesMin = 65'536;
/// The kernel tests each socket against each subnet. Five also fit into a RouteRequest.
constexpr qsizetype kFilterSubnetsMax = 5;

/// The beginning of the kernel's tcp_info, which is longer than that of the C library.
struct KernelTcpInfo
{
    std::array<std::uint32_t, 11> unused1;
    std::uint32_t lastDataSent, lastAckSent, lastDataReceived, lastAckReceived; ///< In ms ago.
    std::array<std::uint32_t, 15> unused2;
    std::uint64_t bytesAcked, bytesReceived;
    std::uint32_t segmentsSent, segmentsReceived;
    std::array<std::uint32_t, 2> unused3;
    std::uint32_t dataSegmentsReceived;
};

/// Returns the bytecode that accepts the sockets at @p addresses. It widens the addresses to
/// subnets until few are left.
QByteArray addressFilter(const std::map<IpAddress, QHostAddress> &addresses, TcpSockets::End end)
{
    QList<std::pair<IpAddress, int>> subnets;
    for (int hostBits = 0; subnets.isEmpty() || subnets.size() > kFilterSubnetsMax; ++hostBits) {
        subnets.clear();
        const QHostAddress *last = nullptr;
        for (const auto &[address, host] : addresses) {
            const int length = std::max(0, (address.isV6() ? 128 : 32) - hostBits);
            if (last == nullptr || !host.isInSubnet(*last, length))
                subnets.emplaceBack(address, length);
            last = &host;
        }
    }
    QByteArray code;
    const auto prepend = [&code](const auto &part) {
        code.prepend(reinterpret_cast<const char *>(&part), sizeof part);
    };
    // A jump to the end accepts the socket, and a jump beyond the end rejects it.
    constexpr std::uint8_t kStep = sizeof(inet_diag_bc_op);
    for (const auto &[address, length] : std::as_const(subnets)) {
        if (!code.isEmpty())
            prepend(inet_diag_bc_op{INET_DIAG_BC_JMP, kStep, quint16(kStep + code.size())});
        const auto bytes = address.bytes();
        code.prepend(QByteArrayView(bytes.data(), qsizetype(bytes.size())));
        inet_diag_hostcond condition{};
        condition.family = address.isV6() ? AF_INET6 : AF_INET;
        condition.prefix_len = quint8(length);
        condition.port = -1;
        prepend(condition);
        const auto size = quint8(kStep + sizeof condition + bytes.size());
        const quint8 test
            = end == TcpSockets::End::Local ? INET_DIAG_BC_S_COND : INET_DIAG_BC_D_COND;
        prepend(inet_diag_bc_op{test, size, quint16(size + kStep)});
    }
    return code;
}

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
    request.idiag_ext = 1U << (INET_DIAG_INFO - 1);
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

TcpSocketState socketStateIn(const RouteReply &reply)
{
    const auto body = reply.body<inet_diag_msg>();
    const auto attribute = reply.attribute<inet_diag_msg>(INET_DIAG_INFO);
    KernelTcpInfo info{};
    std::ranges::copy(attribute.first(std::min(attribute.size(), sizeof info)),
        reinterpret_cast<std::byte *>(&info));
    const bool isOrphan = body.idiag_inode == 0 && (kClosingStates >> body.idiag_state & 1U) != 0;
    const bool isUnansweredUpload = info.bytesReceived > info.bytesAcked + kUploadBytesMin
        && info.lastDataReceived <= info.lastDataSent;
    using std::chrono::milliseconds;
    return {.socket = connectedSocketIn(body),
        .isOrphan = isOrphan,
        .hasOutput = body.idiag_wqueue > 1, // A FIN counts as one byte.
        .awaitsAck = body.idiag_wqueue > 0,
        .hasInput = !isOrphan
            && (body.idiag_rqueue > 0 || body.idiag_state == TCP_CLOSE_WAIT || isUnansweredUpload),
        // Of a socket that only waits for its end, the kernel keeps nothing but a timer.
        .silentFor = isOrphan && attribute.empty()
            ? kTimeWaitDuration - milliseconds(body.idiag_expires)
            : milliseconds(std::min(info.lastAckReceived, info.lastDataReceived)),
        .segmentsReceived = info.segmentsReceived,
        .progress = attribute.empty() ? std::nullopt
                                      : std::optional(info.bytesReceived + info.bytesAcked
                                          + info.segmentsReceived - info.dataSegmentsReceived)};
}

} // namespace

std::vector<TcpConnection> connectionsOf(const std::vector<TcpSocket> &sockets)
{
    return std::ranges::to<std::vector>(std::views::transform(sockets, &TcpSocket::connection));
}

std::vector<ListeningSocket> TcpSockets::listeners()
{
    std::vector<ListeningSocket> found;
    m_kernel.ask(socketListRequest(1U << TCP_LISTEN),
        [&found](const RouteReply &reply) { found.push_back(listeningSocketIn(reply)); });
    return found;
}

void TcpSockets::list(const std::map<IpAddress, QHostAddress> &addresses, End end,
    const std::function<void(const TcpSocket &)> &onConnection)
{
    if (addresses.empty())
        return;
    RouteRequest request = socketListRequest(kOpenStates);
    const QByteArray filter = addressFilter(addresses, end);
    request.add(INET_DIAG_REQ_BYTECODE, std::as_bytes(std::span(filter)));
    m_kernel.ask(request, [&](const RouteReply &reply) {
        const auto body = reply.body<inet_diag_msg>();
        if (body.idiag_state != TCP_FIN_WAIT2 || body.idiag_inode != 0)
            onConnection(connectedSocketIn(body));
    });
}

std::optional<TcpSocketState> TcpSockets::find(const TcpConnection &connection, int interface)
{
    const TcpSocket wanted{
        connection, std::uint32_t(interface), 0, {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    std::optional<TcpSocketState> found;
    m_kernel.ask(requestForSocket(SOCK_DIAG_BY_FAMILY, wanted), [&](const RouteReply &reply) {
        // If no connection matches, the kernel answers with the port's listener.
        if (reply.body<inet_diag_msg>().idiag_state != TCP_LISTEN)
            found = socketStateIn(reply);
    });
    return found;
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
