// Decides whether commits wait for replicas (J1), whether a replica has caught up (J2), and how a
// machine that lacks the committed writes may vote (J3).

#include "election/election_engine.h"
#include "election/quorum.h"
#include "election/set_change.h"

#include <algorithm>

namespace clustd::election {

namespace {
/// The maximum age of a barrier (barriers.h), as a multiple of failover_within. A replica that lags
/// by more than this time has not caught up (Ongaro 2014, §4.2.1).
constexpr int kBarrierAgeMaxFactor = 4;
} // namespace

// ---- Synchronous replication (J1)

/// Whether commits must wait for replicas. During a change to asynchronous replication, the result
/// stays true until a majority has stored the voter set that records the change.
bool ElectionEngine::isSynchronous() const
{
    if (!m_set || !m_machine.data)
        return false;
    if (m_set->policy().replication == Replication::Unspecified
        || mutated(Mutation::SynchronousFromFile))
        return m_machine.data->isSynchronous && m_set->size() >= 3;
    return m_set->isSynchronous() || (m_oldSet && m_oldSet->isSynchronous());
}

/// Computes which replicas must acknowledge a commit, and how many. Together with the master, they
/// must form a majority of the voter set (D3). Any majority that elects a later master then
/// includes a machine with the commit, even after one voter has been added or removed.
void ElectionEngine::updateCommitRule()
{
    if (!isSynchronous()) {
        m_commitRule.reset();
        m_replication.rule = {};
        return;
    }
    CommitRule rule;
    rule.requiredAckCount = std::uint32_t(m_set->majority() - (isVoter() ? 1 : 0));
    for (const Member &member : m_set->members()) {
        // Do not count acknowledgements from machines that the local configuration file lists as
        // witnesses. This is safe even if the file is wrong: the required number stays the same, so
        // leaving a machine out only makes the rule stricter.
        if (!isWitnessByFile(member.id))
            rule.acknowledgingMachines.push_back(member.id);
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
    // The primary must have confirmed a synchronous commit rule, but not necessarily the latest
    // one. During a change of rule, every commit obeys the old rule or the new one. Both rules are
    // synchronous, so the commit is protected either way.
    return isStored && m_mandate->endsSynchronousSince == kNever
        && m_replication.rule.requiredAckCount > 0 && !isAlone();
}

/// Returns the configured value of `synchronous` if all reachable machines with data agree on it.
/// Returns nothing if they disagree, or if no other voter has reported its value.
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

/// Changes to asynchronous replication by issuing a new voter set. The set records the primary's
/// position as the floor, which is the minimum data position of every later master.
///
/// The floor must include every commit that was made while areCommitsProtected() was true. The
/// position is therefore read after `endsSynchronousSince`, the time at which that function became
/// false. Until such a position is available, no set is issued.
void ElectionEngine::endSynchronous()
{
    std::optional<DataPosition> floor = DataPosition{};
    if (m_machine.data) {
        m_mandate->barriers.requestPollingUntil(m_now + m_timing.failoverWithin);
        floor = m_mandate->barriers.firstPositionRequestedSince(m_mandate->endsSynchronousSince);
    }
    if (floor)
        issueSet(m_set->members(), m_set->identity(), {Replication::Asynchronous, *floor},
            "replication is asynchronous");
}

// ---- Catching up (J2)

void ElectionEngine::readBarrier()
{
    m_mandate->barriers.dropSamplesRequestedBefore(
        m_now - kBarrierAgeMaxFactor * m_timing.failoverWithin);
    if (m_machine.data && m_mandate->barriers.areRequested(m_now))
        m_effects.isDataWanted = true;
}

/// Whether the replica on machine @p id has caught up with the primary. The replica must have every
/// write that was committed before the later of two times:
/// - @p since
/// - the master's first contact with the machine's current incarnation
///
/// As a side effect, the master keeps polling the primary's position, so that a later call can
/// succeed.
bool ElectionEngine::hasCaughtUp(const NodeId &id, Instant since)
{
    if (id == m_self.machine)
        return true;
    if (!hears(id))
        return false;
    if (!m_machine.data)
        return true;
    const Peer &peer = *m_peers.find(id);
    // A peer that runs an earlier release does not report its data position. Use the primary's list
    // of up-to-date replicas instead (D4).
    if (peer.isEarlierRelease)
        return !isSynchronous() || !m_set->contains(id)
            || std::ranges::count(m_replication.whole, id) > 0;
    if (!peer.membership.wantsSynchronous) // The value is unset if the peer keeps no data.
        return false;
    m_mandate->barriers.requestPollingUntil(m_now + m_timing.failoverWithin);
    const std::optional<DataPosition> barrier
        = m_mandate->barriers.firstPositionRequestedSince(std::max(since, peer.incarnationSince));
    return barrier && peer.reached && peer.reached->token == barrier->token
        && (*peer.reached >= *barrier || mayLack(*peer.reached, *barrier));
}

/// Checks whether changing to the voter set @p next could lose data. Returns the reason why a
/// master elected by that set might lack committed writes, or an empty string if the change is
/// safe.
std::string ElectionEngine::dataRefusalOfSet(const VoterSet &next)
{
    if (!m_machine.data || mutated(Mutation::ChangeWithoutData))
        return {};
    const Member *own = next.find(m_self.machine);
    if (own && !own->isWitness && countElectable(next.members()) == 1)
        return {};
    // The change is safe if both of these conditions hold:
    // - The members stay the same.
    // - Every witness on another machine stays a witness.
    const auto isNoRisk = [this](const Member &present, const Member &later) {
        return present.id == later.id
            && (later.isWitness || !present.isWitness || later.id == m_self.machine);
    };
    if (std::ranges::equal(m_set->members(), next.members(), isNoRisk))
        return {};
    // With synchronous replication, check only that the replicas have the writes from before the
    // primary confirmed the commit rule. Later writes need no check. Each of them reaches a
    // majority of the current voter set, and that majority overlaps every majority of the next set.
    updateCommitRule();
    if (isSynchronous() && !isCommitRuleConfirmed())
        return "the primary has not confirmed yet that commits wait for replicas";
    const Instant since = isSynchronous() ? m_replicationAt : Instant::min();
    const auto isLagging = [&](const NodeId &id) {
        return !hasCaughtUp(id, since)
            || (id != m_self.machine && m_peers.find(id)->membership.isLearner);
    };
    std::string lagging;
    for (const Member &member : next.members()) {
        if (!isWitnessByFile(member.id) && isLagging(member.id))
            lagging += (lagging.empty() ? "" : ", ") + member.id.value();
    }
    const bool isSafe = lagging.empty() || !isMajority(next, isLagging);
    return isSafe ? std::string()
                  : "too few voters have all committed writes (not up to date: " + lagging + ")";
}

// ---- Learners (J3)

/// Whether this machine marks its vote as a learner's vote, because it may lack committed writes.
/// Such a vote counts only if the election is unanimous (J3). Two kinds of machine mark their
/// votes:
/// - a learner
/// - with synchronous replication, a voter that is not a witness but has no database configured
///
/// A vote for a candidate with `--accept-loss` is never marked.
bool ElectionEngine::votesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    if (candidateData == kLossAccepted || mutated(Mutation::LearnerVotes))
        return false;
    const Member *own = m_set->find(m_self.machine);
    return isLearner() || (!m_machine.data && m_set->isSynchronous() && own && !own->isWitness);
}

/// Whether this machine, as a learner, must refuse to vote for @p candidate. A learner may lack
/// committed writes, so its own position cannot show that the candidate has them. It therefore
/// refuses in two further cases:
/// - The candidate's data are behind the voter set's minimum data position (the floor).
/// - The candidate runs an earlier release, which would count a learner's vote like any other.
bool ElectionEngine::refusesAsLearner(
    const NodeId &candidate, const std::optional<DataPosition> &candidateData) const
{
    if (!votesAsLearner(candidateData))
        return false;
    const Peer *peer = m_peers.find(candidate);
    return (peer && peer->isEarlierRelease)
        || candidateData.value_or(DataPosition{}) < m_set->policy().floor;
}

/// Promotes this machine from learner to full voter once the master confirms that the local replica
/// has caught up. A master that runs an earlier release never sends that confirmation. In that
/// case, it is enough that the local replica is replicating from the master.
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

/// Returns the data position that this machine uses in elections. A learner's data may come from
/// another cluster (D8). For a learner, the term in the position is therefore set to 0, so that its
/// data cannot outrank this cluster's data.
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
