// Decides whether commits wait for replicas (J1), whether a replica has caught up (J2), and how a
// machine that lacks the committed writes may vote (J3).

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

// ---- Synchronous replication (J1)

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
        // Leaving a member out of the commit rule is always safe, so the configuration file may
        // decide that.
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

/// The value of `synchronous` that all reachable machines with data agree on. Empty if they differ,
/// or if no other voter confirms it.
std::optional<bool> ElectionEngine::agreedSynchronous() const
{
    const bool own = m_machine.data && m_machine.data->isSynchronous;
    const bool isAgreed = std::ranges::all_of(m_peers.all(), [&](const Peer &peer) {
        const Member *member = m_set->find(peer.id);
        const bool isUnknown = peer.isEarlierRelease && member && !member->isWitness;
        return !hears(peer.id) || (!isUnknown && peer.membership.wantsSynchronous != !own);
    });
    // The master's own configuration is not enough. At least one other voter with data must have
    // reported the same value.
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

/// Issues the voter set that ends synchronous replication. The set carries a floor: a position that
/// every later master must have reached. The floor is read only after the master has stopped
/// reporting that commits are protected.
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

// ---- Catching up (J2)

void ElectionEngine::readBarrier()
{
    m_mandate->barriers.dropBefore(m_now - kBarrierLifetimeFactor * m_timing.failoverWithin);
    if (m_machine.data && m_mandate->barriers.areRequested(m_now))
        m_effects.isDataWanted = true;
}

/// Whether machine @p id has all writes that were committed before @p since, and before its current
/// incarnation was first heard. As a side effect, the master keeps reading its own position, so
/// that a later call can succeed.
bool ElectionEngine::hasCaughtUp(const NodeId &id, Instant since)
{
    if (id == m_self.machine)
        return true;
    if (!hears(id))
        return false;
    if (!m_machine.data)
        return true;
    const Peer &peer = *m_peers.find(id);
    // An earlier release reports no position, so rely on the primary's list of up-to-date replicas
    // (D4).
    if (peer.isEarlierRelease)
        return !isSynchronous() || !m_set->contains(id)
            || std::ranges::count(m_replication.whole, id) > 0;
    if (!peer.membership.wantsSynchronous) // The peer keeps no data.
        return false;
    m_mandate->barriers.requestUntil(m_now + m_timing.failoverWithin);
    const std::optional<DataPosition> barrier
        = m_mandate->barriers.firstSince(std::max(since, peer.incarnationSince));
    return barrier && peer.reached && peer.reached->token == barrier->token
        && (*peer.reached >= *barrier || mayLack(*peer.reached, *barrier));
}

/// Why a master elected by the voter set @p next might lack committed writes. Empty if that cannot
/// happen.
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
    // Writes after the barrier position reach a majority of the current voter set, which overlaps
    // every majority of the next set.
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

// ---- Learners (J3)

/// Whether this machine's vote is restricted because it may lack committed writes. That applies to
/// a learner, and to a full voter of a synchronous set that keeps no data at all.
bool ElectionEngine::votesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    if (candidateData == kLossAccepted || mutated(Mutation::LearnerVotes))
        return false;
    const Member *own = m_set->find(m_self.machine);
    return isLearner() || (!m_machine.data && m_set->isSynchronous() && own && !own->isWitness);
}

/// A learner cannot judge a candidate by its own data, but it refuses one that is behind the voter
/// set's minimum position (the floor). It also refuses a candidate of an earlier release, which
/// would count the learner's vote as a full vote.
bool ElectionEngine::refusesAsLearner(
    const NodeId &candidate, const std::optional<DataPosition> &candidateData) const
{
    if (!votesAsLearner(candidateData))
        return false;
    const Peer *peer = m_peers.find(candidate);
    return (peer && peer->isEarlierRelease)
        || candidateData.value_or(DataPosition{}) < m_set->policy().floor;
}

/// Ends the learner state when the master confirms that this machine has caught up. A master of an
/// earlier release never confirms that, so it is then enough to replicate that master's writes.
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

/// The position to use in elections. A learner's data count as not written by this cluster (D8), so
/// their token is replaced with 0.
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
