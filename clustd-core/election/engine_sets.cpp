// S1-S4: which machines vote, and how that changes.

#include "election/election_engine.h"
#include "election/set_change.h"

#include <algorithm>

namespace clustd::election {

/// S1: the newer set decides. It is durable before anything leaves that depends on it.
void ElectionEngine::meetSet(const SharedVoterSet &set, const NodeId &from)
{
    if (!set || set == m_cluster.set())
        return;
    if (m_recovery) {
        m_recovery->noteSet(set);
        m_cluster.updateMembers(m_recovery);
        return;
    }
    m_cluster.adoptMissingFields(*set);
    if (set->epoch() <= m_cluster.set()->epoch() || mutated(Mutation::SetFromFiles)
        || mutated(Mutation::SetFromFilesWithHash))
        return;
    // An engaged machine only makes sets; one that is newer than its own proves nothing about its
    // lease. But voters that took it over would refuse a renewal (S1): what a former master issued
    // before it was lost is outdone by the own set under the own term.
    if (m_mandate) {
        if (set->epoch().term < m_mandate->heartbeatTerm)
            m_setChanger.requestReissue();
        return;
    }
    if (m_candidacy)
        giveUp("there is a newer voter set");
    m_preVoter.endCampaign();
    m_cluster.adopt(set, from);
}

/// S2: the master's part; called with every heartbeat, and with every acknowledgement while a
/// change is under way.
void ElectionEngine::considerSetChange()
{
    if (!isLeading())
        return;
    if (m_cluster.oldSet() && (m_cluster.isSetHeld() || mutated(Mutation::NextSetBeforeHeld)))
        m_cluster.completeChange();
    if (m_setChanger.reissueIfDue(*m_mandate))
        return;
    if (m_mandate->renewal)
        return; // S2: no change during M4.
    if (!m_cluster.oldSet() && m_mandate->phase != Phase::Stopping
        && m_setChanger.considerIdentity(*m_mandate, m_random))
        return;
    if (m_cluster.oldSet() || m_mandate->phase == Phase::Stopping || mutated(Mutation::SetFromFiles)
        || mutated(Mutation::SetFromFilesWithHash))
        return;
    const std::vector<Member> desired = m_setChanger.desiredMembers();
    const std::vector<Member> aim = m_setChanger.withoutPair(*m_mandate, desired);
    const bool isUnseated = wouldUnseat(m_cluster.set()->members(), aim, m_self.machine);
    if (!isUnseated)
        m_mandate->unseatedSince = kNever;
    // J1: synchronous replication needs three voters, and the configuration of all that are heard.
    const std::optional<bool> agreed = m_replicas.agreedSynchronous();
    const bool isSynchronousDue = !m_cluster.set()->isSynchronous() && agreed == true
        && m_cluster.set()->size() >= 3 && aim.size() >= 3;
    const bool isAsynchronousDue
        = m_cluster.set()->isSynchronous() && (agreed == false || aim.size() < 3);
    m_mandate->endsSynchronousSince
        = isAsynchronousDue ? std::min(m_mandate->endsSynchronousSince, m_clock.now()) : kNever;
    // D4, J1 and J4 rely on the set for good.
    const bool isReliedOn = m_replicas.isAlone(*m_mandate) || m_cluster.set()->isSynchronous()
        || std::ranges::any_of(
            m_cluster.peers().all(), [](const Peer &peer) { return peer.membership.isLeaving; });
    const std::optional<std::vector<Member>> roles
        = isAsynchronousDue ? std::nullopt : m_replicas.membersWithDueRoles(*m_mandate);
    if (aim == m_cluster.set()->members() && (m_cluster.isSetOfOwnTerm(*m_mandate) || !isReliedOn)
        && !roles && !isSynchronousDue && !isAsynchronousDue)
        return;
    // What backs the lease must be a majority of this set alone before the next one is made: its
    // overlap with the next is what bars a second master.
    if (m_mandate->lease.majorityAt(*m_cluster.set(), m_clock.now()) < m_mandate->lease.q()
        && !mutated(Mutation::NextSetBeforeHeld))
        return;
    if (m_cluster.set()->epoch().term != m_votes.term()) {
        m_setChanger.issueSet(*m_mandate, m_cluster.set()->members(), "same voters, new term");
        return;
    }
    if (roles) {
        m_setChanger.issueSet(*m_mandate, *roles,
            countElectable(*roles) == 1
                ? "no replica can be elected, so the primary may commit alone"
                : "the replicas can be elected again");
        return;
    }
    if (mutated(Mutation::SeveralVotersAtOnce)) {
        m_setChanger.issueSet(*m_mandate, aim, "all at once");
        return;
    }
    // J5: a master that is about to lose its vote hands over to the future only voter.
    HandOverAsked asked;
    asked.reason = HandOverReason::SetChange;
    if (aim.size() == 1)
        asked.to = aim.front().id;
    const Member *heir = asked.to ? m_cluster.set()->find(*asked.to) : nullptr;
    MoveVerdict move;
    if (isUnseated && (!asked.to || (heir && !heir->isWitness))) {
        m_mandate->unseatedSince = std::min(m_mandate->unseatedSince, m_clock.now());
        asked.waitUntil = m_mandate->unseatedSince + kSuccessorTimeout;
        move = judgeMove({asked, m_mandate->unseatedSince});
    }
    if (aim.size() == 1 && move.successor)
        return startHandOver(asked, move.successor);
    if (aim.size() == 1 && move.isTemporary && m_clock.now() < asked.waitUntil)
        return;
    if (isAsynchronousDue)
        m_setChanger.endSynchronous(*m_mandate);
    else if (isSynchronousDue)
        m_setChanger.issueSet(*m_mandate, m_cluster.set()->members(), m_cluster.set()->identity(),
            {Replication::Synchronous, m_cluster.set()->policy().floor},
            "replication is synchronous");
    else if (!m_setChanger.stepTowards(*m_mandate, aim) && move.successor)
        startHandOver(asked, move.successor);
}

} // namespace clustd::election
