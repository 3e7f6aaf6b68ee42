#pragma once

#include "http/acceptor.h"
#include "http/role_verdict.h"
#include "link/admission.h"

#include <map>

namespace clustd::http {

/// Speaks HAProxy's agent-check: who connects gets one line, whatever it says itself.
/// Thread: the one that serves.
class AgentCheck
{
public:
    using ChooseLine = decltype(&agentLine);
    AgentCheck(Poller &poller, Dispatcher &dispatcher, Descriptor listening, ChooseLine chooseLine);

    /// With each turn of the loop.
    void work();
    [[nodiscard]] Instant dueAt() const;

    /// The other side should have taken its line and left by then.
    static constexpr Duration kAnswerTime = std::chrono::seconds(3);

private:
    struct Connection
    {
        Descriptor socket;
        Instant until{};
    };

    void take(Incoming incoming);
    void answer(link::Admission::Number number);
    void drain(link::Admission::Number number);
    void end(link::Admission::Number number);

    Poller &m_poller;
    Dispatcher &m_dispatcher;
    const ChooseLine m_chooseLine;
    Acceptor m_acceptor;
    link::Admission m_admission;
    std::map<link::Admission::Number, Connection> m_connections;
};

} // namespace clustd::http
