#include "election/outbox.h"

namespace clustd::election {

Outbox::Outbox(std::optional<DurableState> stored, bool isTracing)
    : m_isTracing(isTracing)
    , m_gate(std::move(stored))
{
}

Effects Outbox::takeEffects()
{
    return std::exchange(m_effects, Effects{});
}

void Outbox::reserveMessages(std::size_t count)
{
    m_effects.send.reserve(m_effects.send.size() + count);
}

bool Outbox::isDurable(Term term) const
{
    return m_gate.durable() && m_gate.durable()->term >= term;
}

const SharedVoterSet &Outbox::durableSet() const
{
    static const SharedVoterSet kNone;
    return m_gate.durable() ? m_gate.durable()->set : kNone;
}

void Outbox::command(const Mandate &mandate, ServiceCommand::Kind kind, const std::string &reason,
    bool isLossAccepted)
{
    const bool mayStayHere = mandate.handOver
        && (mandate.handOver->needsFinalCheck
            || mandate.handOver->reason == HandOverReason::NewData);
    m_effects.service.push_back({kind, mandate.token, mandate.lease.until(), reason, isLossAccepted,
        mayStayHere, mandate.handOver && isAutomatic(mandate.handOver->reason),
        mandate.handOver && isVoluntary(mandate.handOver->reason)});
}

void Outbox::notice(EventKind kind, const NodeId &node, Term term, std::string text)
{
    if (m_isTracing)
        m_effects.trace.push_back({text, true});
    m_effects.notices.push_back({kind, {}, node, term, std::move(text)});
}

void Outbox::raiseAlarm(ElectionAlarm code, const NodeId &node, Term term, std::string text)
{
    m_alarms.raise(code, node, term, std::move(text), m_effects.notices);
}

void Outbox::clearAlarm(ElectionAlarm code, const NodeId &node, Term term)
{
    m_alarms.clear(code, node, term, m_effects.notices);
}

void Outbox::clearAlarms(ElectionAlarm code, Term term)
{
    m_alarms.clearAll(code, term, m_effects.notices);
}

void Outbox::compareTimes(
    const NodeId &self, Duration ownPromise, const NodeId &master, Duration promise, Term term)
{
    m_alarms.compareTimes(self, ownPromise, master, promise, term, m_effects.notices);
}

} // namespace clustd::election
