#pragma once

#include "util/descriptor.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>

#include <errno.h>
#include <linux/netlink.h>

/// A conversation with the kernel's routing tables, rtnetlink(7), for whoever looks after
/// interfaces, addresses and routes. Allocates nothing, so that the guard can have it too.
namespace clustd {

/// A request: a body of the kind that goes with its type, then attributes.
class RouteRequest
{
public:
    /// @param flags beside NLM_F_REQUEST and NLM_F_ACK
    template <typename Body> RouteRequest(std::uint16_t type, std::uint16_t flags, const Body &body)
    {
        static_assert(sizeof(Body) <= kRoom);
        m_message.head.nlmsg_type = type;
        m_message.head.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
        m_message.head.nlmsg_len = sizeof m_message.head;
        append(&body, sizeof body);
    }

    void add(std::uint16_t type, std::span<const std::byte> value);
    template <typename T> void add(std::uint16_t type, const T &value)
    {
        add(type, std::as_bytes(std::span(&value, 1)));
    }
    /// What is added until end() lies within an attribute of @p type. @return what end() needs
    [[nodiscard]] std::size_t begin(std::uint16_t type);
    void end(std::size_t begun);

    [[nodiscard]] std::span<const std::byte> bytes() const;

private:
    static constexpr std::size_t kRoom = 240; ///< Several times what any of our requests needs

    void append(const void *bytes, std::size_t size);

    struct
    {
        nlmsghdr head{};
        std::array<std::byte, kRoom> rest{};
    } m_message;
};

/// One message of the kernel's. Lives until the socket is used again.
class RouteReply
{
public:
    RouteReply(const std::byte *message, std::size_t size)
        : m_message(message, size)
    {
    }

    [[nodiscard]] std::uint16_t type() const { return head().nlmsg_type; }
    [[nodiscard]] nlmsghdr head() const { return read<nlmsghdr>(0); }
    template <typename Body> [[nodiscard]] Body body() const { return read<Body>(NLMSG_HDRLEN); }
    /// The value of an attribute behind a body of that kind; empty: there is none.
    template <typename Body>
    [[nodiscard]] std::span<const std::byte> attribute(std::uint16_t type) const
    {
        return find(NLMSG_HDRLEN + NLMSG_ALIGN(sizeof(Body)), type);
    }
    /// Searches the attributes that begin at the offset @p from. The result is empty without a
    /// match.
    [[nodiscard]] std::span<const std::byte> find(std::size_t from, std::uint16_t type) const;

private:
    /// Zeroes where the message is shorter.
    template <typename T> [[nodiscard]] T read(std::size_t at) const
    {
        T result{};
        if (at + sizeof result <= m_message.size())
            std::memcpy(&result, m_message.data() + at, sizeof result);
        return result;
    }

    std::span<const std::byte> m_message;
};

/// Waits for nothing but the kernel's own lock, which a network driver that hangs may hold for
/// ever. Speaks to the network namespace in which it was made.
class RouteSocket
{
public:
    /// @param groups RTMGRP_...: what next() is to tell of; 0: for ask() alone
    /// @param protocol another netlink family with the same framing, such as NETLINK_SOCK_DIAG
    explicit RouteSocket(std::uint32_t groups = 0, int protocol = NETLINK_ROUTE);

    /// Hands each message of the answer to @p each.
    /// @return 0 or an errno; EINTR: what was listed changed meanwhile, so some of it may be
    /// missing
    template <typename Each> int ask(const RouteRequest &request, const Each &each)
    {
        if (!send(request))
            return m_error;
        bool isTorn = false;
        while (const std::optional<RouteReply> reply = next()) {
            isTorn = isTorn || (reply->head().nlmsg_flags & NLM_F_DUMP_INTR) != 0;
            if (reply->type() == NLMSG_ERROR || reply->type() == NLMSG_DONE) {
                const int error = noteEnd(*reply);
                return error == 0 && isTorn ? EINTR : error;
            }
            each(*reply);
        }
        return m_error;
    }
    int ask(const RouteRequest &request)
    {
        return ask(request, [](const RouteReply &) {});
    }
    /// What the kernel said to the last refusal, such as "Nexthop has invalid gateway"; often
    /// nothing.
    [[nodiscard]] std::string_view remark() const { return m_remark.data(); }

    /// The next message that is there already.
    [[nodiscard]] std::optional<RouteReply> next();
    /// Why the last call came to nothing. ENOBUFS: there was more news than the socket holds.
    [[nodiscard]] int error() const { return m_error; }
    /// Readable when there is news; -1 where none could be made.
    [[nodiscard]] int descriptor() const { return m_socket.get(); }

private:
    [[nodiscard]] bool send(const RouteRequest &request);
    [[nodiscard]] int noteEnd(const RouteReply &reply);

    Descriptor m_socket;
    int m_error = 0;
    std::size_t m_size = 0; ///< Of what m_buffer holds
    std::size_t m_read = 0; ///< Of that
    std::array<char, 80> m_remark{}; ///< Ends with a NUL
    /// The kernel cuts lists into pieces of at most this, and longer messages lose their end.
    alignas(nlmsghdr) std::array<std::byte, std::size_t{16} * 1024> m_buffer;
};

} // namespace clustd
