#include "election/voter_set_changer.h"

#include "election/mutation.h"
#include "election/quorum.h"
#include "election/set_change.h"
#include "election/trace_text.h"

#include <algorithm>
#include <optional>
#include <tuple>

namespace clustd::election {

VoterSetChanger::VoterSetChanger(StepClock &clock, const Outbox &outbox, const VoteRecord &votes,
    ClusterMembers &cluster, LocalMachine &local, ReplicaTracker &replicas)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_votes(votes)
    , m_cluster(cluster)
    , m_local(local)
    , m_replicas(replicas)
{
}

std::vector<Member> VoterSetChanger::desiredMembers(const NodeId *departing) const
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
            if (id == m_cluster.self() || leaves(id))
                return &wanted;
            const Peer *peer = m_cluster.findPeer(id);
            return peer && peer->wanted ? &*peer->wanted : nullptr;
        });
    return refusal ? m_cluster.set()->members() : members;
}

std::vector<Member> VoterSetChanger::withoutPair(Mandate &mandate, std::vector<Member> aim)
{
    if (m_cluster.set()->size() == 1 || m_cluster.set()->policy().isTransitional) {
        const auto answers = [&](const Member &member) { return isAnswering(mandate, member.id); };
        const auto isReady = [&](const Member &member) {
            return m_cluster.set()->contains(member.id) ? isAnswering(mandate, member.id)
                                                        : isReadyToVote(mandate, member);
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
    const auto preference = [&](const Member &member) {
        return std::tuple(!member.isWitness,
            m_cluster.set()->size() == 1 && m_cluster.set()->contains(member.id),
            member.id == m_cluster.self(), isAnswering(mandate, member.id),
            m_cluster.set()->contains(member.id));
    };
    return {*std::ranges::max_element(aim, {}, preference)};
}

bool VoterSetChanger::stepTowards(Mandate &mandate, const std::vector<Member> &aim)
{
    std::vector<SetStep> steps = nextSteps(m_cluster.set()->members(), aim, m_cluster.self());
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
            return (present && (member.isWitness || !present->isWitness))
                || isReadyToVote(mandate, member);
        });
        if (!areReady || !hasLeaseIn(mandate, next)
            || !m_replicas.dataRefusalOfSet(mandate, next).empty())
            continue;
        if (!m_replicas.prepareCommitRule(mandate, next))
            return true;
        // J5: a set of two stops with either member, so it is issued right after the partner's
        // acknowledgement.
        m_awaitsPartner = next.size() == 2 && m_cluster.set()->size() != 2
            && next.contains(m_cluster.self())
            && std::ranges::any_of(next.members(), [this](const Member &member) {
                   return member.id != m_cluster.self()
                       && m_cluster.findPeer(member.id)->ackedAt != m_clock.now();
               });
        if (!m_awaitsPartner)
            issueSet(mandate, std::move(step.members), step.what);
        return true;
    }
    return false;
}

bool VoterSetChanger::considerIdentity(const Mandate &mandate, Random &random)
{
    const Identity own = m_cluster.set()->identity();
    if (own.isSettled)
        return false;
    const auto doesMajority = [this](auto holds) {
        return isMajority(*m_cluster.set(), [&](const NodeId &id) {
            const Peer *peer = m_cluster.findPeer(id);
            const SharedVoterSet &held = id == m_cluster.self() ? m_outbox.durableSet()
                : peer                                          ? peer->held
                                                                : SharedVoterSet{};
            return held && holds(*held);
        });
    };
    if (own.number == 0) {
        // If an id had been confirmed already, a member of any majority would have reported it.
        if (!doesMajority([](const VoterSet &) { return true; }))
            return false;
        issueSet(mandate, m_cluster.set()->members(), Identity{(random.next() >> 1U) | 1U, false},
            m_cluster.set()->policy(), "cluster id proposed");
        return true;
    }
    if (m_cluster.set()->epoch().term != m_votes.term()) {
        issueSet(mandate, m_cluster.set()->members(), "same voters, new term");
        return true;
    }
    if (!doesMajority([this](const VoterSet &held) {
            return held.epoch() == m_cluster.set()->epoch()
                && held.identity() == m_cluster.set()->identity();
        }))
        return false;
    issueSet(mandate, m_cluster.set()->members(), Identity{own.number, true},
        m_cluster.set()->policy(), "cluster id confirmed");
    return true;
}

void VoterSetChanger::endSynchronous(Mandate &mandate)
{
    std::optional<DataPosition> floor = DataPosition{};
    if (m_local.dataRules()) {
        mandate.barriers.keepPollingPrimaryUntil(m_clock.now() + m_clock.timing().failoverWithin);
        floor = mandate.barriers.firstPositionRequestedSince(mandate.endsSynchronousSince);
    }
    if (floor)
        issueSet(mandate, m_cluster.set()->members(), m_cluster.set()->identity(),
            {Replication::Asynchronous, *floor}, "replication is asynchronous");
}

void VoterSetChanger::considerFloor(Mandate &mandate)
{
    if (!m_local.dataRules() || m_cluster.oldSet() || mandate.renewal
        || mutated(Mutation::LagNotCommitted))
        return;
    if (isTokenFloorDue(mandate))
        return considerTokenFloor(mandate);
    std::vector<NodeId> replicas;
    for (const Peer &peer : m_cluster.peers().all()) {
        const Member *member = m_cluster.set()->find(peer.id);
        if (member ? !member->isWitness : !mutated(Mutation::StandbyMayLag))
            replicas.push_back(peer.id);
    }
    if (!m_cluster.configured().complete)
        replicas.emplace_back(); // A machine that has never connected may be a standby.
    SetPolicy policy = m_cluster.set()->policy();
    const std::optional<DataPosition> floor = mandate.lag.findHigherFloor(
        policy.floor, replicas, m_local.dataRules()->candidateLagMax, m_clock.now());
    if (!floor)
        return;
    policy.floor = *floor;
    issueSet(mandate, m_cluster.set()->members(), m_cluster.set()->identity(), policy,
        "a replica may exceed max_lag, so the floor rises to " + number(floor->token) + "/"
            + std::to_string(floor->offset));
}

bool VoterSetChanger::isTokenFloorDue(const Mandate &mandate) const
{
    return m_local.dataRules() && m_local.dataRules()->candidateLagMax == kUnlimitedLag
        && m_cluster.set()->policy().floor.token < mandate.token
        && !mutated(Mutation::TenureHasNoFloor);
}

/// The floor holds no offset, because a service such as Redis counts from 0 again after a restart.
void VoterSetChanger::considerTokenFloor(const Mandate &mandate)
{
    // Reachable replicas get time to follow, so that they can replace a master that fails at once.
    std::vector<NodeId> replicas;
    for (const Peer &peer : m_cluster.peers().all()) {
        const bool keepsData = peer.membership.wantsSynchronous.has_value();
        if (keepsData && m_cluster.hears(peer.id) && !mutated(Mutation::FloorBeforeReplicas))
            replicas.push_back(peer.id);
    }
    if (!mandate.lag.hasTokenSpread(mandate.token, replicas, m_clock.now()))
        return;
    SetPolicy policy = m_cluster.set()->policy();
    policy.floor = {mandate.token, 0};
    issueSet(mandate, m_cluster.set()->members(), m_cluster.set()->identity(), policy,
        "the next master needs data of term " + number(mandate.token));
}

bool VoterSetChanger::reissueIfDue(const Mandate &mandate)
{
    if (!m_isReissueDue || m_cluster.oldSet())
        return false;
    m_isReissueDue = false;
    if (m_cluster.set()->epoch().term >= mandate.heartbeatTerm)
        return false;
    issueSet(mandate, m_cluster.set()->members(), "same voters, reissued by the new master");
    return true;
}

void VoterSetChanger::issueSet(
    const Mandate &mandate, std::vector<Member> members, const std::string &what)
{
    SetPolicy policy = m_cluster.set()->policy();
    if (members.size() != m_cluster.set()->size())
        policy.isTransitional = members.size() == 2 && !mutated(Mutation::TwoVotersRemain);
    issueSet(mandate, std::move(members), m_cluster.set()->identity(), policy, what);
}

void VoterSetChanger::issueSet(const Mandate &mandate, std::vector<Member> members,
    Identity identity, SetPolicy policy, const std::string &what)
{
    const Epoch epoch{mandate.heartbeatTerm, m_cluster.set()->epoch().n + 1};
    if (policy.floor != m_cluster.set()->policy().floor && policy.floor.token == mandate.token)
        m_local.recordIssuedFloor(policy.floor);
    m_cluster.beginChange(VoterSet(epoch, std::move(members), identity, policy), what);
    if (policy.isTransitional || m_cluster.oldSet()->policy().isTransitional)
        m_clock.tickNoLaterThan(m_clock.now() + m_clock.timing().heartbeat / 8);
}

void VoterSetChanger::endTenure()
{
    m_isReissueDue = false;
    m_awaitsPartner = false;
}

bool VoterSetChanger::isAnswering(const Mandate &mandate, const NodeId &id) const
{
    return id == m_cluster.self()
        || m_clock.now() <= mandate.lease.countedAt(id) + m_clock.timing().answerAgeMax();
}

bool VoterSetChanger::isReadyToVote(Mandate &mandate, const Member &member)
{
    if (!isAnswering(mandate, member.id))
        return false;
    if (member.id == m_cluster.self() || m_cluster.isWitnessByFile(member.id)
        || mutated(Mutation::ChangeWithoutData))
        return true;
    return m_replicas.hasReachedFirstBarrier(mandate, member.id)
        && m_replicas.hasCaughtUp(mandate, member.id)
        && !m_cluster.findPeer(member.id)->membership.isLearner;
}

bool VoterSetChanger::hasLeaseIn(const Mandate &mandate, const VoterSet &set) const
{
    const Instant q = mandate.lease.majorityAt(set, m_clock.now());
    return m_clock.now() < q + m_clock.timing().lease - m_clock.timing().fence;
}

} // namespace clustd::election
