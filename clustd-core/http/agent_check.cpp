#include "http/agent_check.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <sys/socket.h>

namespace clustd::http {

AgentCheck::AgentCheck(
    Poller &poller, Dispatcher &dispatcher, Descriptor listening, ChooseLine chooseLine)
    : m_poller(poller)
    , m_dispatcher(dispatcher)
    , m_chooseLine(chooseLine)
    , m_acceptor(poller, dispatcher, std::move(listening),
          [this](Incoming incoming) { take(std::move(incoming)); })
{
}

void AgentCheck::take(Incoming incoming)
{
    const link::Admission::Arrival arrival = m_admission.arrive(incoming.address, incoming.isLocal);
    if (arrival.displaced)
        end(*arrival.displaced);
    const auto number = arrival.number;
    m_poller.add(incoming.socket.get(), [this, number] { drain(number); });
    m_connections[number] = {std::move(incoming.socket), m_dispatcher.now() + kAnswerTime};
    answer(number);
}

void AgentCheck::answer(link::Admission::Number number)
{
    const auto look = [this, number](bool isOver) {
        const auto connection = m_connections.find(number);
        if (connection == m_connections.end())
            return true;
        std::optional<const char *> line
            = m_chooseLine(m_dispatcher.role(), m_dispatcher.now(), m_dispatcher.heartbeat());
        if (!line && isOver)
            line = kAgentStalled;
        if (!line)
            return false;
        // So few bytes always fit into a new connection.
        const int socket = connection->second.socket.get();
        [[maybe_unused]] const ssize_t sent
            = ::send(socket, *line, std::strlen(*line), MSG_NOSIGNAL);
        ::shutdown(socket, SHUT_WR);
        return true;
    };
    if (look(false))
        return;
    m_dispatcher.askForWork();
    m_dispatcher.await(m_dispatcher.now() + m_dispatcher.heartbeat(), look);
}

/// What it says is thrown away, until it leaves: a connection that is closed with something unread
/// is reset, and the line may be lost with it.
void AgentCheck::drain(link::Admission::Number number)
{
    std::array<char, 1024> bytes{};
    const int socket = m_connections[number].socket.get();
    const ssize_t got = ::recv(socket, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        end(number);
}

void AgentCheck::end(link::Admission::Number number)
{
    const auto connection = m_connections.find(number);
    if (connection == m_connections.end())
        return;
    m_admission.leave(number);
    m_poller.remove(connection->second.socket.get());
    m_connections.erase(connection);
}

void AgentCheck::work()
{
    const Instant now = m_dispatcher.now();
    // They are numbered in the order in which they came.
    while (!m_connections.empty() && now >= m_connections.begin()->second.until)
        end(m_connections.begin()->first);
}

Instant AgentCheck::dueAt() const
{
    return m_connections.empty() ? kNever : m_connections.begin()->second.until;
}

} // namespace clustd::http
