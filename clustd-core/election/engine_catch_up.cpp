// Decides whether commits wait for replicas (J1), and whether a replica has caught up (J2).

#include "election/election_engine.h"
#include "election/quorum.h"
#include "election/set_change.h"

#include <algorithm>

namespace clustd::election {

namespace {
/// The maximum age of a barrier, as a multiple of failover_within. A barrier is a sample of the
/// primary's write position. A replica has caught up once it reaches a barrier, so dropping old
/// barriers limits the replica's lag (Ongaro 2014, 4.2.1).
constexpr int kBarrierAgeMaxFactor = 4;
} // namespace

// ---- Synchronous replication (J1)

/// Whether commits must wait for replicas. During a change to asynchronous replication, the result
/// stays true until a majority has stored the voter set that records the change.
bool ElectionEngine::isSynchronous() const
{
    if (!m_cluster.set() || !m_local.dataRules())
        return false;
    if (m_cluster.set()->policy().replication == Replication::Unspecified
        || mutated(Mutation::SynchronousFromFile))
        return m_local.dataRules()->isSynchronous && m_cluster.set()->size() >= 3;
    return m_cluster.set()->isSynchronous()
        || (m_cluster.oldSet() && m_cluster.oldSet()->isSynchronous());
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
    rule.requiredAckCount
        = std::uint32_t(m_cluster.set()->majority() - (m_cluster.isVoter() ? 1 : 0));
    for (const Member &member : m_cluster.set()->members()) {
        // Do not count acknowledgements from machines that the local configuration file lists as
        // witnesses. This is safe even if the file is wrong: the required number stays the same, so
        // leaving a machine out only makes the rule stricter.
        if (!m_cluster.isWitnessByFile(member.id))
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
    const bool isStored = m_cluster.set()->isSynchronous() && m_cluster.isSetOfOwnTerm(*m_mandate)
        && (!m_cluster.oldSet()
            || (m_cluster.oldSet()->isSynchronous()
                && m_cluster.oldSet()->epoch().term >= m_mandate->token));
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
    const bool own = m_local.dataRules() && m_local.dataRules()->isSynchronous;
    const bool isAgreed = std::ranges::all_of(m_cluster.peers().all(), [&](const Peer &peer) {
        const Member *member = m_cluster.set()->find(peer.id);
        const bool isUnknown = peer.isEarlierRelease && member && !member->isWitness;
        return !m_cluster.hears(peer.id)
            || (!isUnknown && peer.membership.wantsSynchronous != !own);
    });
    // The master's own configuration is not enough. At least one other voter with data must have
    // reported the same value.
    const bool isConfirmedByPeer
        = std::ranges::any_of(m_cluster.peers().all(), [&](const Peer &peer) {
              return m_cluster.hears(peer.id) && m_cluster.set()->contains(peer.id)
                  && (peer.membership.wantsSynchronous || !m_local.dataRules());
          });
    return isAgreed && isConfirmedByPeer ? std::optional(own) : std::nullopt;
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
    if (m_local.dataRules()) {
        m_mandate->barriers.keepPollingPrimaryUntil(m_clock.now() + m_timing.failoverWithin);
        floor = m_mandate->barriers.firstPositionRequestedSince(m_mandate->endsSynchronousSince);
    }
    if (floor)
        issueSet(m_cluster.set()->members(), m_cluster.set()->identity(),
            {Replication::Asynchronous, *floor}, "replication is asynchronous");
}

// ---- Catching up (J2)

void ElectionEngine::readBarrier()
{
    m_mandate->barriers.dropPositionsRequestedBefore(
        m_clock.now() - kBarrierAgeMaxFactor * m_timing.failoverWithin);
    if (m_local.dataRules() && m_mandate->barriers.areRequested(m_clock.now()))
        m_outbox.requestDataRead();
}

/// Whether the replica on machine @p id has every write that was committed before @p since. It must
/// also have the writes from before the master first heard of that machine's current incarnation
/// and database. With asynchronous replication, the replica may be up to `max_lag` behind.
///
/// Side effect: the master keeps polling the primary's position, which this check needs.
bool ElectionEngine::hasCaughtUp(const NodeId &id, Instant since)
{
    if (id == m_self.machine)
        return true;
    if (!m_cluster.hears(id))
        return false;
    if (!m_local.dataRules())
        return true;
    const Peer &peer = *m_cluster.findPeer(id);
    // A peer that runs an earlier release does not report its data position. Use the primary's list
    // of up-to-date replicas instead (D4).
    if (peer.isEarlierRelease)
        return !isSynchronous() || !m_cluster.set()->contains(id)
            || std::ranges::count(m_replication.whole, id) > 0;
    // An empty `wantsSynchronous` means that the peer has no database, so it cannot catch up.
    if (!peer.membership.wantsSynchronous)
        return false;
    m_mandate->barriers.keepPollingPrimaryUntil(m_clock.now() + m_timing.failoverWithin);
    const std::optional<DataPosition> barrier
        = m_mandate->barriers.firstPositionRequestedSince(std::max(since, peer.dataKnownSince));
    return barrier && peer.reached && peer.reached->token == barrier->token
        && (*peer.reached >= *barrier || mayLack(*peer.reached, *barrier));
}

/// Whether machine @p id has reached, without any tolerance, the first barrier that this master
/// read for it (J3). That barrier does not expire, so a replica that is steadily behind gets there.
bool ElectionEngine::hasReachedFirstBarrier(const NodeId &id)
{
    const bool isNear = hasCaughtUp(id);
    Peer &peer = *m_cluster.findPeer(id);
    if (!m_local.dataRules() || peer.isEarlierRelease || mutated(Mutation::LearnerMayLag))
        return isNear;
    // A lower barrier replaces it, because Redis may count from 0 again after a restart.
    const auto barrier = m_mandate->barriers.firstPositionRequestedSince(peer.dataKnownSince);
    if (!peer.firstBarrier || peer.firstBarrier->token != m_mandate->token
        || (barrier && barrier < peer.firstBarrier))
        peer.firstBarrier = barrier;
    return m_cluster.hears(id) && peer.firstBarrier && peer.hasReached(*peer.firstBarrier);
}

/// Checks whether changing to the voter set @p next could lose data. Returns the reason why a
/// master elected by that set might lack committed writes, or an empty string if the change is
/// safe.
std::string ElectionEngine::dataRefusalOfSet(const VoterSet &next)
{
    if (!m_local.dataRules() || mutated(Mutation::ChangeWithoutData))
        return {};
    const Member *own = next.find(m_self.machine);
    if (own && !own->isWitness && countElectable(next.members()) == 1)
        return {};
    // The change is safe if all members keep their roles, with two exceptions. The master may stop
    // being a witness, because it has every write. A lost replica may become a witness (D4),
    // because it keeps its data, unlike a machine that the configuration turns into one.
    const auto isNoRisk = [this](const Member &present, const Member &later) {
        const bool keepsData
            = !m_cluster.isWitnessByFile(later.id) || mutated(Mutation::WitnessTakesNoData);
        return present == later
            || (present.id == later.id
                && (later.isWitness ? keepsData : later.id == m_self.machine));
    };
    if (std::ranges::equal(m_cluster.set()->members(), next.members(), isNoRisk))
        return {};
    // With synchronous replication, first require that the primary has confirmed the current commit
    // rule. Each write after that confirmation is on a majority of the current voters, which
    // overlaps every majority of the next set. Only the earlier writes then need to be checked.
    updateCommitRule();
    if (isSynchronous() && !isCommitRuleConfirmed())
        return "the primary has not confirmed yet that commits wait for replicas";
    const Instant since = isSynchronous() ? m_replicationAt : Instant::min();
    const auto isLagging = [&](const NodeId &id) {
        return m_cluster.isWitnessByFile(id) || !hasCaughtUp(id, since)
            || (id != m_self.machine && m_cluster.findPeer(id)->membership.isLearner);
    };
    std::string lagging;
    for (const Member &member : next.members()) {
        if (!m_cluster.isWitnessByFile(member.id) && isLagging(member.id))
            lagging += (lagging.empty() ? "" : ", ") + member.id.value();
    }
    const bool isSafe = lagging.empty() || !isMajority(next, isLagging);
    return isSafe ? std::string()
                  : "too few voters have all committed writes (not up to date: " + lagging + ")";
}

} // namespace clustd::election
