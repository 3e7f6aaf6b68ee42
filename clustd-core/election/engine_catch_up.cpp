// J1-J3: whether commits wait for replicas, and whose votes protect the committed writes.

#include "election/election_engine.h"
#include "election/quorum.h"
#include "election/set_change.h"

#include <algorithm>

namespace clustd::election {

namespace {
/// A replica that lags by more than this many times failover_within has not caught up (Ongaro 2014,
/// §4.2.1).
constexpr int kBarrierLifetimeFactor = 4;
} // namespace

// ---- J1

/// Commits keep waiting until a majority has stored the set that ends synchronous replication.
bool ElectionEngine::isSynchronous() const
{
    if (!m_set || !m_machine.data)
        return false;
    if (m_set->policy().replication == Replication::Unspecified
        || mutated(Mutation::SynchronousFromFile))
        return m_machine.data->isSynchronous && m_set->size() >= 3;
    return m_set->isSynchronous() || (m_oldSet && m_oldSet->isSynchronous());
}

/// D3: the master and its acknowledging replicas are a majority of the set. That majority overlaps
/// every majority of this set and of each set that differs from it by one member.
void ElectionEngine::updateCommitRule()
{
    if (!isSynchronous()) {
        m_commitRule.reset();
        m_replication.rule = {};
        return;
    }
    CommitRule rule;
    rule.acks = std::uint32_t(m_set->majority() - (isVoter() ? 1 : 0));
    for (const Member &member : m_set->members()) {
        // Leaving a member out is always safe, so the configuration may decide that.
        if (!isWitnessByFile(member.id))
            rule.members.push_back(member.id);
    }
    if (!m_commitRule || *m_commitRule != rule)
        m_commitRule = std::make_shared<const CommitRule>(std::move(rule));
}

bool ElectionEngine::isCommitRuleConfirmed() const
{
    return m_commitRule && m_replication.rule == *m_commitRule;
}

bool ElectionEngine::areCommitsProtected() const
{
    if (!isLeading())
        return false;
    const bool isStored = m_set->isSynchronous() && isSetOfOwnTerm()
        && (!m_oldSet || (m_oldSet->isSynchronous() && m_oldSet->epoch().term >= m_mandate->token));
    // While the server changes from one rule to the next, commits obey one of the two.
    return isStored && m_mandate->endsSynchronousSince == kNever && m_replication.rule.acks > 0
        && !isAlone();
}

/// The value of `synchronous` on all machines with data that are heard; empty if they differ.
std::optional<bool> ElectionEngine::agreedSynchronous() const
{
    const bool own = m_machine.data && m_machine.data->isSynchronous;
    const bool isAgreed = std::ranges::all_of(m_peers.all(), [&](const Peer &peer) {
        const Member *member = m_set->find(peer.id);
        const bool isUnknown = peer.isEarlierRelease && member && !member->isWitness;
        return !hears(peer.id) || (!isUnknown && peer.membership.wantsSynchronous != !own);
    });
    // The master's own file is not enough. At least one other voter with data must have said so.
    const bool isConfirmedByPeer = std::ranges::any_of(m_peers.all(), [&](const Peer &peer) {
        return hears(peer.id) && m_set->contains(peer.id)
            && (peer.membership.wantsSynchronous || !m_machine.data);
    });
    return isAgreed && isConfirmedByPeer ? std::optional(own) : std::nullopt;
}

bool ElectionEngine::hearsEarlierRelease() const
{
    return std::ranges::any_of(m_peers.all(),
        [this](const Peer &peer) { return peer.isEarlierRelease && hears(peer.id); });
}

/// The floor is read after the master has stopped reporting that commits are protected.
void ElectionEngine::endSynchronous()
{
    std::optional<DataPosition> floor = DataPosition{};
    if (m_machine.data) {
        m_mandate->barriers.requestUntil(m_now + m_timing.failoverWithin);
        floor = m_mandate->barriers.firstSince(m_mandate->endsSynchronousSince);
    }
    if (floor)
        issueSet(m_set->members(), m_set->identity(), {Replication::Asynchronous, *floor},
            "replication is asynchronous");
}

// ---- J2

void ElectionEngine::readBarrier()
{
    m_mandate->barriers.dropBefore(m_now - kBarrierLifetimeFactor * m_timing.failoverWithin);
    if (m_machine.data && m_mandate->barriers.areRequested(m_now))
        m_effects.isDataWanted = true;
}

/// Whether @p id has all writes that were committed before @p since, and before its present
/// incarnation was first heard. Asking keeps the readings going that will show it.
bool ElectionEngine::hasCaughtUp(const NodeId &id, Instant since)
{
    if (id == m_self.machine)
        return true;
    if (!hears(id))
        return false;
    if (!m_machine.data)
        return true;
    const Peer &peer = *m_peers.find(id);
    if (peer.isEarlierRelease) // It reports no position, so the primary's word must do (D4).
        return !isSynchronous() || !m_set->contains(id)
            || std::ranges::count(m_replication.whole, id) > 0;
    if (!peer.membership.wantsSynchronous) // It keeps no data.
        return false;
    m_mandate->barriers.requestUntil(m_now + m_timing.failoverWithin);
    const std::optional<DataPosition> barrier
        = m_mandate->barriers.firstSince(std::max(since, peer.incarnationSince));
    return barrier && peer.reached && peer.reached->token == barrier->token
        && (*peer.reached >= *barrier || mayLack(*peer.reached, *barrier));
}

/// Why a master of @p next might lack committed writes; empty if none could.
std::string ElectionEngine::dataRefusalOfSet(const VoterSet &next)
{
    if (!m_machine.data || mutated(Mutation::ChangeWithoutData))
        return {};
    const Member *own = next.find(m_self.machine);
    if (own && !own->isWitness && countElectable(next.members()) == 1)
        return {};
    // The majorities stay the same, and no machine but this one becomes electable.
    const auto isNoRisk = [this](const Member &present, const Member &later) {
        return present.id == later.id
            && (later.isWitness || !present.isWitness || later.id == m_self.machine);
    };
    if (std::ranges::equal(m_set->members(), next.members(), isNoRisk))
        return {};
    // Writes after the barrier reach a majority of the present set, which overlaps every majority
    // of the next one.
    updateCommitRule();
    if (isSynchronous() && !isCommitRuleConfirmed())
        return "the primary has not confirmed yet that commits wait for replicas";
    const Instant since = isSynchronous() ? m_replicationAt : Instant::min();
    const auto lacks = [&](const NodeId &id) {
        return !hasCaughtUp(id, since)
            || (id != m_self.machine && m_peers.find(id)->membership.isLearner);
    };
    std::string lagging;
    for (const Member &member : next.members()) {
        if (!isWitnessByFile(member.id) && lacks(member.id))
            lagging += (lagging.empty() ? "" : ", ") + member.id.value();
    }
    const bool isSafe = lagging.empty() || !isMajority(next, lacks);
    return isSafe ? std::string()
                  : "too few voters have all committed writes (not up to date: " + lagging + ")";
}

// ---- J3

/// A voter that should have the committed writes and keeps no data at all is no better than a
/// learner.
bool ElectionEngine::votesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    if (candidateData == kLossAccepted || mutated(Mutation::LearnerVotes))
        return false;
    const Member *own = m_set->find(m_self.machine);
    return isLearner() || (!m_machine.data && m_set->isSynchronous() && own && !own->isWitness);
}

/// A learner cannot tell by its own data what a candidate lacks, but the floor shows part of it. An
/// earlier release would count the learner's vote in full.
bool ElectionEngine::refusesAsLearner(
    const NodeId &candidate, const std::optional<DataPosition> &candidateData) const
{
    if (!votesAsLearner(candidateData))
        return false;
    const Peer *peer = m_peers.find(candidate);
    return (peer && peer->isEarlierRelease)
        || candidateData.value_or(DataPosition{}) < m_set->policy().floor;
}

/// An earlier release does not know learners. Under such a master, a machine stops being one when
/// it replicates that master's writes.
void ElectionEngine::considerCaughtUp(const NodeId &master, const Heartbeat &heartbeat)
{
    if (heartbeat.isCaughtUp)
        endLearning(master.value() + " has confirmed that the data here have caught up");
    const Peer *peer = m_peers.find(master);
    if (!isLearner() || !peer || !peer->isEarlierRelease)
        return;
    m_isPositionAsked = true;
    if (m_dataRead && m_dataRead->isWhole && m_dataRead->isReplicating && peer->service.data
        && m_dataRead->position.token == peer->service.data->token)
        endLearning("the data here follow " + master.value());
}

/// The data of a learner count as not written by this cluster (D8), whatever token they carry.
DataPosition ElectionEngine::countedPosition(const DataPosition &position) const
{
    const bool isForeignData
        = m_recovery ? m_isNewMachine && m_recovery->knowsOfMaster() : isLearner();
    return isForeignData && !mutated(Mutation::BroughtDataCompete)
        ? DataPosition{Term{}, position.offset}
        : position;
}

void ElectionEngine::endLearning(const std::string &why)
{
    if (!std::exchange(m_commitment.isLearner, false))
        return;
    m_gate.touch();
    trace([&] { return why + " -> no longer a learner"; });
}

} // namespace clustd::election
