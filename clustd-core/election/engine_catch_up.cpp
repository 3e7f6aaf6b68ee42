// Decides whether commits wait for replicas (J1), whether a replica has caught up (J2), and how a
// machine that lacks the committed writes may vote (J3).

#include "election/election_engine.h"
#include "election/quorum.h"
#include "election/set_change.h"

#include <algorithm>

namespace clustd::election {

namespace {
/// The maximum age of a barrier, as a multiple of failover_within. A barrier is a sample of the
/// primary's write position. A replica has caught up once it reaches a barrier, so dropping old
/// barriers limits the replica's lag (Ongaro 2014, §4.2.1).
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
    // Commits stop counting as protected as soon as the master decides to end synchronous
    // replication. Until then, it is enough that the primary waits for at least one replica, even
    // if it does so under an outdated commit rule.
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

/// Switches to asynchronous replication by issuing a new voter set. The set records a *floor*: the
/// minimum data position of every later master.
///
/// Writes that were committed before the master decided to switch must still survive a failover.
/// The floor is therefore a position read from the primary after that decision. This function
/// issues no set until that position is available.
void ElectionEngine::endSynchronous()
{
    std::optional<DataPosition> floor = DataPosition{};
    if (m_machine.data) {
        m_mandate->barriers.keepPollingPrimaryUntil(m_now + m_timing.failoverWithin);
        floor = m_mandate->barriers.firstPositionRequestedSince(m_mandate->endsSynchronousSince);
    }
    if (floor)
        issueSet(m_set->members(), m_set->identity(), {Replication::Asynchronous, *floor},
            "replication is asynchronous");
}

// ---- Catching up (J2)

void ElectionEngine::readBarrier()
{
    m_mandate->barriers.dropPositionsRequestedBefore(
        m_now - kBarrierAgeMaxFactor * m_timing.failoverWithin);
    if (m_machine.data && m_mandate->barriers.areRequested(m_now))
        m_effects.isDataWanted = true;
}

/// Whether the replica on machine @p id has every write that was committed before @p since. It must
/// also have the writes from before the master first heard from that machine's current daemon
/// process. With asynchronous replication, the replica may be up to `max_lag` behind.
///
/// Side effect: the master keeps polling the primary's position, which this check needs.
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
    // An empty `wantsSynchronous` means that the peer has no database, so it cannot catch up.
    if (!peer.membership.wantsSynchronous)
        return false;
    m_mandate->barriers.keepPollingPrimaryUntil(m_now + m_timing.failoverWithin);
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
    // The change is safe if the members stay the same and no witness becomes a voter with data.
    // The master may stop being a witness, though, because it already has every write.
    const auto isNoRisk = [this](const Member &present, const Member &later) {
        return present.id == later.id
            && (later.isWitness || !present.isWitness || later.id == m_self.machine);
    };
    if (std::ranges::equal(m_set->members(), next.members(), isNoRisk))
        return {};
    // With synchronous replication, first require that the primary has confirmed the current commit
    // rule. Each write after that confirmation is on a majority of the current voters, which
    // overlaps every majority of the next set. Only the earlier writes then need to be checked.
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

/// Whether this machine may lack committed writes, and must therefore vote as a learner. Such a
/// vote counts only in a unanimous election (J3). The result is true for a learner. With
/// synchronous replication, it is also true for a non-witness voter that has no database.
/// @param candidateData the candidate's data position. If it is kLossAccepted (`--accept-loss`),
/// the result is false.
bool ElectionEngine::votesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    if (candidateData == kLossAccepted || mutated(Mutation::LearnerVotes))
        return false;
    const Member *own = m_set->find(m_self.machine);
    return isLearner() || (!m_machine.data && m_set->isSynchronous() && own && !own->isWitness);
}

/// Whether this machine, as a learner, must refuse to vote for @p candidate. It refuses if:
/// - The candidate is behind the minimum data position that the voter set requires of a master.
///   Comparing with the learner's own position is not enough, because its data may be incomplete.
/// - The candidate runs an earlier release, which would count a learner's vote as a full vote.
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
