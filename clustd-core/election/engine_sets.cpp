// S1-S4: which machines vote, and how that changes.

#include "election/election_engine.h"
#include "election/set_change.h"

#include <algorithm>
#include <tuple>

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
            m_mandate->isReissueDue = true;
        return;
    }
    if (m_candidacy)
        giveUp("there is a newer voter set");
    endCampaign();
    m_cluster.adopt(set, from);
}

bool ElectionEngine::hasLeaseIn(const VoterSet &set) const
{
    const Instant q = m_mandate->lease.majorityAt(set, m_clock.now());
    return m_clock.now() < q + m_timing.lease - m_timing.fence;
}

bool ElectionEngine::isAnswering(const NodeId &id) const
{
    return id == m_self.machine
        || m_clock.now() <= m_mandate->lease.countedAt(id) + m_timing.answerAgeMax();
}

/// S2, J2: whether @p member may enter the set, or stop being a witness in it.
bool ElectionEngine::isReadyToVote(const Member &member)
{
    if (!isAnswering(member.id))
        return false;
    if (member.id == m_self.machine || m_cluster.isWitnessByFile(member.id)
        || mutated(Mutation::ChangeWithoutData))
        return true;
    return m_replicas.hasReachedFirstBarrier(*m_mandate, member.id)
        && m_replicas.hasCaughtUp(*m_mandate, member.id)
        && !m_cluster.findPeer(member.id)->membership.isLearner;
}

/// S2, J4: the members that the set should have. A departure comes first, and does not depend on
/// the configuration files.
/// @param departing a machine to treat as if it were leaving
std::vector<Member> ElectionEngine::desiredMembers(const NodeId *departing) const
{
    const auto leaves = [&](const NodeId &id) {
        return m_local.isDeparting(id) || (departing && id == *departing);
    };
    const auto remaining = [&](std::vector<Member> members) {
        std::erase_if(members, [&](const Member &member) { return leaves(member.id); });
        return members;
    };
    std::vector<Member> members = remaining(m_cluster.set()->members());
    if (members.size() < m_cluster.set()->size() && countElectable(members) > 0)
        return members;
    if (!m_cluster.configured().complete || !m_cluster.configured().wanted)
        return m_cluster.set()->members();
    members = remaining(m_replicas.aimedMembers());
    if (members == m_cluster.set()->members() || countElectable(members) == 0)
        return m_cluster.set()->members();
    const std::vector<Member> &wanted = *m_cluster.configured().wanted;
    const std::optional<std::string> refusal = changeRefusal(
        *m_cluster.set(), wanted, [this](const NodeId &id) { return m_cluster.hears(id); },
        [&](const NodeId &id) -> const std::vector<Member> * {
            if (id == m_self.machine || leaves(id))
                return &wanted;
            const Peer *peer = m_cluster.findPeer(id);
            return peer && peer->wanted ? &*peer->wanted : nullptr;
        });
    return refusal ? m_cluster.set()->members() : members;
}

/// S7, J5: two voters stop whenever one of them does, so @p aim becomes a single voter unless three
/// are ready. A set that was configured with two stays as it is.
std::vector<Member> ElectionEngine::withoutPair(std::vector<Member> aim)
{
    if (m_cluster.set()->size() == 1 || m_cluster.set()->policy().isTransitional) {
        const auto answers = [this](const Member &member) { return isAnswering(member.id); };
        const auto isReady = [this](const Member &member) {
            return m_cluster.set()->contains(member.id) ? isAnswering(member.id)
                                                        : isReadyToVote(member);
        };
        if (mutated(Mutation::TwoVotersFromOne)
            || (std::ranges::count_if(aim, answers) >= 3
                && std::ranges::count_if(aim, isReady) >= 3))
            return aim;
    } else if (m_cluster.set()->size() == 2 || aim.size() != 2
        || mutated(Mutation::TwoVotersRemain)) {
        return aim;
    }
    // The only voter stays what it is. Otherwise the master is preferred, since it has all writes.
    const auto preference = [this](const Member &member) {
        return std::tuple(!member.isWitness,
            m_cluster.set()->size() == 1 && m_cluster.set()->contains(member.id),
            member.id == m_self.machine, isAnswering(member.id),
            m_cluster.set()->contains(member.id));
    };
    return {*std::ranges::max_element(aim, {}, preference)};
}

/// S2: the master's part; called with every heartbeat, and with every acknowledgement while a
/// change is under way.
void ElectionEngine::considerSetChange()
{
    if (!isLeading())
        return;
    if (m_cluster.oldSet() && (m_cluster.isSetHeld() || mutated(Mutation::NextSetBeforeHeld)))
        m_cluster.completeChange();
    if (m_mandate->isReissueDue && !m_cluster.oldSet()) {
        m_mandate->isReissueDue = false;
        if (m_cluster.set()->epoch().term < m_mandate->heartbeatTerm) {
            issueSet(m_cluster.set()->members(), "same voters, reissued by the new master");
            return;
        }
    }
    if (m_mandate->renewal)
        return; // S2: no change during M4.
    if (!m_cluster.oldSet() && m_mandate->phase != Phase::Stopping && considerIdentity())
        return;
    if (m_cluster.oldSet() || m_mandate->phase == Phase::Stopping || mutated(Mutation::SetFromFiles)
        || mutated(Mutation::SetFromFilesWithHash))
        return;
    const std::vector<Member> desired = desiredMembers();
    const std::vector<Member> aim = withoutPair(desired);
    const bool isUnseated = wouldUnseat(m_cluster.set()->members(), aim, m_self.machine);
    if (!isUnseated)
        m_mandate->unseatedSince = kNever;
    // J1: synchronous replication needs three voters, and the configuration of all that are heard.
    const std::optional<bool> agreed = m_replicas.agreedSynchronous();
    const bool isSynchronousDue = !m_cluster.set()->isSynchronous() && agreed == true
        && m_cluster.set()->size() >= 3 && aim.size() >= 3 && !m_cluster.hearsEarlierRelease();
    const bool isAsynchronousDue
        = m_cluster.set()->isSynchronous() && (agreed == false || aim.size() < 3);
    m_mandate->endsSynchronousSince
        = isAsynchronousDue ? std::min(m_mandate->endsSynchronousSince, m_clock.now()) : kNever;
    // D4, J1 and J4 rely on the set for good.
    const bool isReliedOn = m_replicas.isAlone(*m_mandate) || m_cluster.set()->isSynchronous()
        || std::ranges::any_of(
            m_cluster.peers().all(), [](const Peer &peer) { return peer.membership.isLeaving; });
    if (aim == m_cluster.set()->members() && (m_cluster.isSetOfOwnTerm(*m_mandate) || !isReliedOn)
        && !isSynchronousDue && !isAsynchronousDue)
        return;
    // What backs the lease must be a majority of this set alone before the next one is made: its
    // overlap with the next is what bars a second master.
    if (m_mandate->lease.majorityAt(*m_cluster.set(), m_clock.now()) < m_mandate->lease.q()
        && !mutated(Mutation::NextSetBeforeHeld))
        return;
    if (m_cluster.set()->epoch().term != m_votes.term()) {
        issueSet(m_cluster.set()->members(), "same voters, new term");
        return;
    }
    if (mutated(Mutation::SeveralVotersAtOnce)) {
        issueSet(aim, "all at once");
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
        endSynchronous();
    else if (isSynchronousDue)
        issueSet(m_cluster.set()->members(), m_cluster.set()->identity(),
            {Replication::Synchronous, m_cluster.set()->policy().floor},
            "replication is synchronous");
    else if (!stepTowards(aim) && move.successor)
        startHandOver(asked, move.successor);
}

/// Issues a set that is one change nearer to @p aim. Returns false if no step is safe now.
bool ElectionEngine::stepTowards(const std::vector<Member> &aim)
{
    std::vector<SetStep> steps = nextSteps(m_cluster.set()->members(), aim, m_self.machine);
    // J5: a departing machine is the best partner in a set of two, since it is known to be up.
    std::stable_partition(steps.begin(), steps.end(), [this](const SetStep &step) {
        return std::ranges::any_of(
            step.members, [this](const Member &member) { return m_local.isDeparting(member.id); });
    });
    for (SetStep &step : steps) {
        const VoterSet next(Epoch{}, step.members);
        // The third voter stays until its successor is ready.
        if (next.size() < std::min<std::size_t>({3, aim.size(), m_cluster.set()->size()}))
            continue;
        const bool areReady = std::ranges::all_of(next.members(), [&](const Member &member) {
            const Member *present = m_cluster.set()->find(member.id);
            return (present && (member.isWitness || !present->isWitness)) || isReadyToVote(member);
        });
        if (!areReady || !hasLeaseIn(next)
            || !m_replicas.dataRefusalOfSet(*m_mandate, next).empty())
            continue;
        // J5: a set of two stops with either member, so it is issued right after the partner's
        // acknowledgement.
        m_mandate->awaitsPartner = next.size() == 2 && m_cluster.set()->size() != 2
            && next.contains(m_self.machine)
            && std::ranges::any_of(next.members(), [this](const Member &member) {
                   return member.id != m_self.machine
                       && m_cluster.findPeer(member.id)->ackedAt != m_clock.now();
               });
        if (!m_mandate->awaitsPartner)
            issueSet(std::move(step.members), step.what);
        return true;
    }
    return false;
}

/// S3: until a majority of the new set holds it, the old one must agree to everything as well.
void ElectionEngine::issueSet(std::vector<Member> members, const std::string &what)
{
    SetPolicy policy = m_cluster.set()->policy();
    if (members.size() != m_cluster.set()->size())
        policy.isTransitional = members.size() == 2 && !mutated(Mutation::TwoVotersRemain);
    issueSet(std::move(members), m_cluster.set()->identity(), policy, what);
}

void ElectionEngine::issueSet(
    std::vector<Member> members, Identity identity, SetPolicy policy, const std::string &what)
{
    const Epoch epoch{m_mandate->heartbeatTerm, m_cluster.set()->epoch().n + 1};
    if (policy.floor != m_cluster.set()->policy().floor && policy.floor.token == m_mandate->token)
        m_local.recordIssuedFloor(policy.floor);
    m_cluster.beginChange(VoterSet(epoch, std::move(members), identity, policy), what);
    if (policy.isTransitional || m_cluster.oldSet()->policy().isTransitional)
        m_clock.tickNoLaterThan(m_clock.now() + m_timing.heartbeat / 8);
}

} // namespace clustd::election
