#pragma once

#include "election/alarm_board.h"
#include "election/durable_gate.h"
#include "election/mandate.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace clustd::election {

/// Collects the effects of the current step. It holds back each message until the state on
/// which that message depends is on disk.
class Outbox
{
public:
    Outbox(std::optional<DurableState> stored, bool isTracing);

    /// Returns everything that was collected since the last call.
    [[nodiscard]] Effects takeEffects();

    // Messages
    template <typename Body> void send(const NodeIncarnation &to, Body body)
    {
        m_gate.pass(Envelope{to, std::move(body)}, m_effects.send);
    }
    /// Sends even during a write. The message must claim nothing that is not durable.
    template <typename Body> void sendNow(const NodeIncarnation &to, Body body)
    {
        m_effects.send.push_back(Envelope{to, std::move(body)});
    }
    void reserveMessages(std::size_t count);

    // The state file
    /// Records that the durable state has changed. Messages wait from now on.
    void requestWrite() { m_gate.touch(); }
    [[nodiscard]] DurableWrite beginWrite(const DurableState &state) { return m_gate.begin(state); }
    void finishWrite(std::uint64_t write) { m_gate.finish(write, m_effects.send); }
    [[nodiscard]] const DurableGate &gate() const { return m_gate; }
    [[nodiscard]] bool isDurable(Term term) const;
    [[nodiscard]] const SharedVoterSet &durableSet() const;

    // The service and the guard
    void command(const Mandate &mandate, ServiceCommand::Kind kind, const std::string &reason,
        bool isLossAccepted = false);
    void moveDeadline(DeadlineMoved deadline) { m_effects.deadlines.push_back(deadline); }
    void discardDeadlines() { m_effects.deadlines.clear(); }
    void requestDataRead() { m_effects.isDataWanted = true; }

    // Answers to commands
    void answerMove(Answer answer) { m_effects.answers.push_back(std::move(answer)); }
    void answerApproval(const Approval &approval) { m_effects.approval = approval; }
    void reportCancelledMove(const std::string &why) { m_effects.moveCancelled = why; }

    // Events and alarms
    void notice(EventKind kind, const NodeId &node, Term term, std::string text);
    /// Calls @p line for its text only if tracing is on.
    template <typename Line> void trace(Line line)
    {
        if (m_isTracing)
            m_effects.trace.push_back({line()});
    }
    void raiseAlarm(ElectionAlarm code, const NodeId &node, Term term, std::string text);
    void clearAlarm(ElectionAlarm code, const NodeId &node, Term term);
    void clearAlarms(ElectionAlarm code, Term term);
    /// See AlarmBoard::compareTimes().
    void compareTimes(
        const NodeId &self, Duration ownPromise, const NodeId &master, Duration promise, Term term);
    [[nodiscard]] const AlarmBoard &alarms() const { return m_alarms; }

private:
    const bool m_isTracing;
    DurableGate m_gate;
    AlarmBoard m_alarms;
    Effects m_effects;
};

} // namespace clustd::election
