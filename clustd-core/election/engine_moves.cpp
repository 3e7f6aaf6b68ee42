// Checks a planned move before the service stops (M7), and again afterwards (M8).

#include "election/election_engine.h"
#include "election/hand_over.h"

namespace clustd::election {

// ---- Before the stop (M7)

/// Decides whether the service may stop now, and who takes over.
MoveVerdict ElectionEngine::judgeMove(const PendingMove &move)
{
    std::string refusal = mandateRefusal(move.request, situation(), m_self.machine, m_isPaused);
    return refusal.empty() ? m_moves.judge(*m_mandate, move) : MoveVerdict{std::move(refusal)};
}

/// Answers @p move, and begins it if it is accepted. Returns false if the master keeps waiting.
bool ElectionEngine::answerMove(const PendingMove &move)
{
    const MoveVerdict verdict = judgeMove(move);
    if (verdict.isTemporary && m_clock.now() < move.request.waitUntil) {
        m_moves.pollPositions(*m_mandate, move.requestedAt);
        return false;
    }
    const bool isAccepted = verdict.obstacle.empty();
    m_outbox.answerMove(
        {move.request.request, isAccepted, verdict.obstacle, verdict.successor, verdict.preflight});
    m_outbox.trace([&] {
        return std::string("handover (") + toText(move.request.reason)
            + "): " + (isAccepted ? "possible -> start" : verdict.obstacle + " -> refuse");
    });
    if (isAccepted && !move.request.isTrial)
        startHandOver(move.request, verdict.successor);
    return true;
}

void ElectionEngine::considerMoves()
{
    std::erase_if(m_pendingMoves, [this](const PendingMove &move) { return answerMove(move); });
    if (m_mandate && m_mandate->finalCheck)
        considerFinalCheck();
}

// ---- After the stop (M8)

void ElectionEngine::considerFinalCheck()
{
    if (m_mandate->isFencing())
        return endMandate(std::nullopt, "the lease ended after the service had stopped");
    const MoveVerdict verdict = m_moves.judgeAfterStop(*m_mandate);
    if (verdict.obstacle.empty())
        endMandate(verdict.successor, "handed over");
    else if (!verdict.isTemporary)
        cancelMove(verdict.obstacle);
}

/// Ends the tenure without releasing it, and campaigns at once. The voters' promises (V1) keep the
/// replicas that are behind from electing each other meanwhile.
void ElectionEngine::cancelMove(const std::string &why)
{
    m_outbox.reportCancelledMove(why);
    m_outbox.trace([&] { return why + " -> the switchover is cancelled"; });
    dropMandate();
    m_moves.recordCancellation();
    m_nominee.callElection(m_clock.now() + m_timing.failoverWithin);
    m_preVoter.takeTurnNow();
}

} // namespace clustd::election
