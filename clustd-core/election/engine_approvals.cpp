// Before any machine runs `leave` or `maintenance on`, it asks the master for approval. The master
// approves one command at a time (J4).

#include "election/election_engine.h"
#include "election/quorum.h"

#include <algorithm>

namespace clustd::election {

using Command = ApprovalAsked::Command;
using Verdict = Approval::Verdict;

void ElectionEngine::on(const ApprovalAsked &event)
{
    const Approval approval = decide(event);
    m_outbox.answerApproval(approval);
    Peer *peer = m_cluster.findPeer(event.machine);
    if (approval.verdict != Verdict::Approved || event.isTrial || !peer
        || peer->membership.isLeaving || mutated(Mutation::ApprovalsOverlap))
        return;
    m_mandate->reservation = {event, m_clock.now() + m_timing.failoverWithin};
    m_mandate->reservedAt = m_clock.now();
    peer->isEligible = false;
}

/// Keeps @p peer from becoming master if it has a reservation. A reservation records that the
/// master has approved `leave` or `maintenance on` for that peer. It ends when the peer's status
/// shows the command's effect, or when the time `failover_within` has passed.
void ElectionEngine::applyReservation(Peer &peer)
{
    if (!m_mandate || !m_mandate->reservation
        || m_mandate->reservation->approved.machine != peer.id)
        return;
    const bool isShown = m_mandate->reservation->approved.command == Command::Leave
        ? peer.membership.isLeaving
        : !peer.isEligible;
    if (isShown || m_clock.now() >= m_mandate->reservation->until)
        m_mandate->reservation.reset();
    else
        peer.isEligible = false;
}

Approval ElectionEngine::decide(const ApprovalAsked &request)
{
    if (isSuspended())
        return {Verdict::Pending, "the master has suspended the service until a majority answers"};
    const bool isSteady = isLeading() && m_mandate->phase != Phase::Stopping;
    if (!isSteady || (m_local.state().maintenance && request.machine != m_self.machine))
        return {Verdict::Pending, "the master is handing over"};
    if (const auto &reservation = m_mandate->reservation; reservation
        && m_clock.now() < reservation->until && reservation->approved.machine != request.machine)
        return {Verdict::Pending,
            "a command for " + reservation->approved.machine.value() + " is in progress"};
    std::optional<NodeId> heir = successor(std::nullopt);
    if (request.machine == m_self.machine && !m_local.isDeparting(request.machine)) {
        // The master itself wants to leave or enter maintenance, so it needs a successor. If it has
        // just approved such a command for a peer, wait for at least a round trip. A delayed status
        // message could still show that peer as eligible, and the master might hand over to it.
        if (m_clock.now()
            < m_mandate->reservedAt + std::max(2 * m_timing.heartbeat, m_timing.roundTripMax()))
            return {Verdict::Pending, "a command for another machine is in progress"};
        // Any recent barrier will do here, because the handover itself is checked again (M7). For
        // a maintenance, which changes nothing before that check, the handover also does the
        // waiting.
        MoveVerdict move = judgeMove({{0, HandOverReason::Maintenance, {}, true}, Instant::min()});
        if (!move.successor && (!move.isTemporary || request.command == Command::Leave))
            return {
                move.isTemporary ? Verdict::Pending : Verdict::Refused, std::move(move.obstacle)};
        heir = move.successor;
    }
    return request.command == Command::Leave ? decideDeparture(request.machine, heir)
                                             : Approval{Verdict::Approved, {}};
}

/// Decides whether a machine may leave the cluster. If the machine is already leaving, the result
/// reports its progress.
/// @param heir the machine that takes over if the master itself leaves
Approval ElectionEngine::decideDeparture(const NodeId &machine, const std::optional<NodeId> &heir)
{
    const bool hasBegun = m_local.isDeparting(machine);
    const auto obstacle = [hasBegun](Verdict verdict, std::string why) {
        return Approval{hasBegun ? Verdict::Approved : verdict, std::move(why)};
    };
    const bool isSettled = !m_cluster.oldSet() && !m_cluster.set()->policy().isTransitional;
    Approval approval{Verdict::Approved, {}};
    if (!m_cluster.set()->contains(machine) && isSettled) {
        for (const Member &member : m_cluster.set()->members())
            approval.voters.push_back(member.id);
        approval.isDone
            = hasBegun && machine != m_self.machine && m_cluster.isSetOfOwnTerm(*m_mandate);
        return approval;
    }
    if (!isSettled)
        return obstacle(Verdict::Pending, "the voter set is changing");
    if (m_cluster.hearsEarlierRelease())
        return obstacle(
            Verdict::Refused, "some machines run an earlier release; upgrade them first");
    for (const Member &member : m_cluster.set()->members()) {
        if (member.id != machine && m_local.isDeparting(member.id))
            return obstacle(Verdict::Pending,
                member.id.value() + " is leaving; let it finish, or cancel that with 'clustd "
                    + "maintenance off " + member.id.value() + "'");
    }
    std::vector<Member> remaining = withoutPair(desiredMembers(&machine));
    if (heir && machine == m_self.machine && remaining.size() == 1)
        remaining = {{*heir}}; // J5: the successor becomes the only voter.
    const VoterSet next(Epoch{}, remaining);
    if (next.contains(machine))
        return obstacle(Verdict::Refused, "no other machine could vote and run the service");
    if (!isMajority(next, [this](const NodeId &id) { return m_cluster.hears(id); }))
        return obstacle(Verdict::Refused, "no majority of the remaining voters is reachable");
    // Check that the change of voters cannot lose committed writes. Skip the check if the master
    // itself leaves and only one voter remains, because the handover completes only if that voter
    // has all writes (M8).
    if (next.size() > 1 || machine != m_self.machine) {
        if (std::string why = m_replicas.dataRefusalOfSet(*m_mandate, next); !why.empty())
            return obstacle(Verdict::Pending, std::move(why));
    }
    for (const Member &member : next.members())
        approval.voters.push_back(member.id);
    approval.endsSynchronous = m_replicas.isSynchronous() && next.size() < 3;
    approval.why = "the voter set is changing";
    return approval;
}

} // namespace clustd::election
