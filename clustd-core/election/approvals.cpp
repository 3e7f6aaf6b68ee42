#include "election/approvals.h"

#include "election/mutation.h"
#include "election/quorum.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace clustd::election {

using Verdict = Approval::Verdict;

Approvals::Approvals(const StepClock &clock, ClusterMembers &cluster, const LocalMachine &local,
    ReplicaTracker &replicas, VoterSetChanger &setChanger)
    : m_clock(clock)
    , m_cluster(cluster)
    , m_local(local)
    , m_replicas(replicas)
    , m_setChanger(setChanger)
{
}

Approval Approvals::decideDeparture(
    Mandate &mandate, const NodeId &machine, const std::optional<NodeId> &heir)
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
            = hasBegun && machine != m_cluster.self() && m_cluster.isSetOfOwnTerm(mandate);
        return approval;
    }
    if (!isSettled)
        return obstacle(Verdict::Pending, "the voter set is changing");
    for (const Member &member : m_cluster.set()->members()) {
        if (member.id != machine && m_local.isDeparting(member.id))
            return obstacle(Verdict::Pending, member.id.value() + " is leaving; let it finish");
    }
    std::vector<Member> remaining
        = m_setChanger.withoutPair(mandate, m_setChanger.desiredMembers(&machine));
    const auto &wanted = m_cluster.configured().wanted;
    const bool canAnotherVote = !wanted || mutated(Mutation::StandbyIsHeir)
        || std::ranges::any_of(*wanted,
            [&machine](const Member &member) { return member.id != machine && !member.isWitness; });
    if (heir && machine == m_cluster.self() && remaining.size() == 1 && canAnotherVote)
        remaining = {{*heir}}; // J5: the successor becomes the only voter.
    const VoterSet next(Epoch{}, remaining);
    if (next.contains(machine))
        return obstacle(Verdict::Refused,
            "no other machine could vote and run the service; give one the role voter");
    if (!isMajority(next, [this](const NodeId &id) { return m_cluster.hears(id); }))
        return obstacle(Verdict::Refused, "no majority of the remaining voters is reachable");
    // Check that the change of voters cannot lose committed writes. Skip the check if the master
    // itself leaves and only one voter remains, because the handover completes only if that voter
    // has all writes (M8).
    if (next.size() > 1 || machine != m_cluster.self()) {
        if (std::string why = m_replicas.dataRefusalOfSet(mandate, next); !why.empty())
            return obstacle(Verdict::Pending, std::move(why));
    }
    for (const Member &member : next.members())
        approval.voters.push_back(member.id);
    approval.endsSynchronous = m_replicas.isSynchronous() && next.size() < 3;
    approval.why = "the voter set is changing";
    return approval;
}

void Approvals::reserve(const ApprovalAsked &approved)
{
    Peer *peer = m_cluster.findPeer(approved.machine);
    if (!peer || peer->membership.isLeaving || mutated(Mutation::ApprovalsOverlap))
        return;
    m_reservation = {approved, m_clock.now() + m_clock.timing().failoverWithin};
    m_reservedAt = m_clock.now();
    peer->isEligible = false;
}

void Approvals::applyReservation(Peer &peer)
{
    if (!m_reservation || m_reservation->approved.machine != peer.id)
        return;
    const bool isShown = m_reservation->approved.command == ApprovalAsked::Command::Leave
        ? peer.membership.isLeaving
        : !peer.isEligible;
    if (isShown || m_clock.now() >= m_reservation->until)
        m_reservation.reset();
    else
        peer.isEligible = false;
}

std::optional<NodeId> Approvals::reservedMachine() const
{
    if (!m_reservation || m_clock.now() >= m_reservation->until)
        return std::nullopt;
    return m_reservation->approved.machine;
}

bool Approvals::hasJustReserved() const
{
    return m_clock.now()
        < m_reservedAt + std::max(2 * m_clock.timing().heartbeat, m_clock.timing().roundTripMax());
}

void Approvals::beginTenure()
{
    if (!mutated(Mutation::NewMasterApprovesAtOnce))
        m_reservedAt = m_clock.now();
}

void Approvals::endTenure()
{
    m_reservation.reset();
    m_reservedAt = Instant::min();
}

} // namespace clustd::election
