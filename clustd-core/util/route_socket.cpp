#include "util/route_socket.h"

#include "util/assert.h"

#include <algorithm>

#include <linux/rtnetlink.h>
#include <sys/socket.h>

namespace clustd {

void RouteRequest::append(const void *bytes, std::size_t size)
{
    const std::size_t at = NLMSG_ALIGN(m_message.head.nlmsg_len) - sizeof m_message.head;
    CLUSTD_ASSERT(at + size <= m_message.rest.size());
    if (size > 0)
        std::memcpy(m_message.rest.data() + at, bytes, size);
    m_message.head.nlmsg_len = static_cast<std::uint32_t>(sizeof m_message.head + at + size);
}

void RouteRequest::add(std::uint16_t type, std::span<const std::byte> value)
{
    const rtattr head{static_cast<unsigned short>(RTA_LENGTH(value.size())), type};
    append(&head, sizeof head);
    append(value.data(), value.size());
}

std::size_t RouteRequest::begin(std::uint16_t type)
{
    const std::size_t begun = NLMSG_ALIGN(m_message.head.nlmsg_len) - sizeof m_message.head;
    add(type, std::span<const std::byte>());
    return begun;
}

void RouteRequest::end(std::size_t begun)
{
    const auto length
        = static_cast<unsigned short>(m_message.head.nlmsg_len - sizeof m_message.head - begun);
    std::memcpy(m_message.rest.data() + begun, &length, sizeof length); // rtattr begins with it
}

std::span<const std::byte> RouteRequest::bytes() const
{
    return std::as_bytes(std::span(&m_message, 1)).first(m_message.head.nlmsg_len);
}

std::span<const std::byte> RouteReply::find(std::size_t from, std::uint16_t type) const
{
    for (std::size_t at = from; at + sizeof(rtattr) <= m_message.size();) {
        const auto head = read<rtattr>(at);
        if (head.rta_len < sizeof head || at + head.rta_len > m_message.size())
            break;
        if ((head.rta_type & NLA_TYPE_MASK) == type)
            return m_message.subspan(at + sizeof head, head.rta_len - sizeof head);
        at += RTA_ALIGN(head.rta_len);
    }
    return {};
}

RouteSocket::RouteSocket(std::uint32_t groups, int protocol)
    : m_socket(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol))
    , m_error(m_socket.isOpen() ? 0 : errno)
{
    if (!m_socket.isOpen())
        return;
    // Refusals come with a reason in words, and without the request. Of a list only what was asked
    // for comes.
    for (const int option : {NETLINK_EXT_ACK, NETLINK_CAP_ACK, NETLINK_GET_STRICT_CHK}) {
        const int on = 1;
        setsockopt(m_socket.get(), SOL_NETLINK, option, &on, sizeof on);
    }
    sockaddr_nl own{};
    own.nl_family = AF_NETLINK;
    own.nl_groups = groups;
    if (groups != 0
        && bind(m_socket.get(), reinterpret_cast<const sockaddr *>(&own), sizeof own) != 0) {
        m_error = errno;
        m_socket.reset();
    }
}

bool RouteSocket::send(const RouteRequest &request)
{
    if (!m_socket.isOpen())
        return false;
    m_size = m_read = 0;
    m_remark.front() = '\0';
    sockaddr_nl kernel{};
    kernel.nl_family = AF_NETLINK;
    const std::span<const std::byte> bytes = request.bytes();
    const bool isSent = sendto(m_socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL,
                            reinterpret_cast<const sockaddr *>(&kernel), sizeof kernel)
        >= 0;
    m_error = isSent ? 0 : errno;
    return isSent;
}

/// The kernel has answered when sendto() returns, and adds to a long list with each recv().
std::optional<RouteReply> RouteSocket::next()
{
    if (m_read + sizeof(nlmsghdr) > m_size) {
        if (!m_socket.isOpen())
            return std::nullopt;
        const auto size = recv(m_socket.get(), m_buffer.data(), m_buffer.size(), MSG_DONTWAIT);
        m_size = m_read = 0;
        if (size < static_cast<ssize_t>(sizeof(nlmsghdr))) {
            m_error = size < 0 ? errno : EPROTO;
            return std::nullopt;
        }
        m_size = static_cast<std::size_t>(size);
    }
    nlmsghdr head;
    std::memcpy(&head, m_buffer.data() + m_read, sizeof head);
    const std::size_t size = std::clamp<std::size_t>(head.nlmsg_len, sizeof head, m_size - m_read);
    const RouteReply reply(m_buffer.data() + m_read, size);
    m_read += NLMSG_ALIGN(size);
    return reply;
}

int RouteSocket::noteEnd(const RouteReply &reply)
{
    // NLMSG_DONE has the same number first, and no more.
    const int error = -reply.body<int>();
    const std::span<const std::byte> remark = reply.attribute<nlmsgerr>(NLMSGERR_ATTR_MSG);
    if (error != 0 && !remark.empty()) {
        const std::size_t letters = std::min(remark.size(), m_remark.size() - 1);
        std::memcpy(m_remark.data(), remark.data(), letters);
        m_remark[letters] = '\0';
    }
    return error;
}

} // namespace clustd
