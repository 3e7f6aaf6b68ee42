// Before any machine runs `leave`, `maintenance on` or `rebuild`, it asks the master for approval
// (J4, D17).

#include "election/election_engine.h"

namespace clustd::election {

using Command = ApprovalAsked::Command;
using Verdict = Approval::Verdict;

void ElectionEngine::on(const ApprovalAsked &event)
{
    const Approval approval = decide(event);
    m_outbox.answerApproval(approval);
    if (approval.verdict != Verdict::Approved || event.isTrial)
        return;
    if (event.command == Command::Rebuild)
        m_replicas.recordRebuild(event.machine);
    else
        m_approvals.reserve(event);
}

Approval ElectionEngine::decide(const ApprovalAsked &request)
{
    if (isSuspended())
        return {Verdict::Pending, "the master has suspended the service until a majority answers"};
    const bool isSteady = isLeading() && m_mandate->phase != Phase::Stopping;
    if (isSteady && request.command == Command::Rebuild)
        return m_replicas.decideRebuild(request.machine);
    if (!isSteady || (m_local.state().maintenance && request.machine != m_self.machine))
        return {Verdict::Pending, "the master is handing over"};
    if (const std::optional<NodeId> busy = m_approvals.reservedMachine();
        busy && *busy != request.machine)
        return {Verdict::Pending, "a command for " + busy->value() + " is in progress"};
    std::optional<NodeId> heir = m_moves.successor(*m_mandate, std::nullopt);
    if (request.machine == m_self.machine && !m_local.isDeparting(request.machine)) {
        // The master itself wants to leave or enter maintenance, so it needs a successor. If it or
        // its predecessor may have just approved such a command for a peer, wait for at least a
        // round trip. A delayed status message could still show that peer as eligible, and the
        // master might hand over to it.
        if (m_approvals.hasJustReserved())
            return {Verdict::Pending, "a command for another machine may be in progress"};
        // Any recent barrier will do here, because the handover itself is checked again (M7). For
        // a maintenance, which changes nothing before that check, the handover also does the
        // waiting.
        MoveVerdict move = judgeMove({{0, HandOverReason::Maintenance, {}, true}, Instant::min()});
        if (!move.successor && (!move.isTemporary || request.command == Command::Leave))
            return {
                move.isTemporary ? Verdict::Pending : Verdict::Refused, std::move(move.obstacle)};
        heir = move.successor;
    }
    return request.command == Command::Leave
        ? m_approvals.decideDeparture(*m_mandate, request.machine, heir)
        : Approval{Verdict::Approved, {}};
}

} // namespace clustd::election
