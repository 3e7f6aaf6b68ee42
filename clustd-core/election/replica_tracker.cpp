#include "election/replica_tracker.h"

#include "election/mutation.h"
#include "election/quorum.h"
#include "election/set_change.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace clustd::election {

namespace {
/// The maximum age of a barrier, as a multiple of failover_within. A barrier is a sample of the
/// primary's write position. A replica has caught up once it reaches a barrier, so dropping old
/// barriers limits the replica's lag (Ongaro 2014, 4.2.1).
constexpr int kBarrierAgeMaxFactor = 4;
/// A replica whose rebuild has not ended its stream after this time counts again.
constexpr Duration kRebuildStartTimeout = std::chrono::minutes(1);
} // namespace

ReplicaTracker::ReplicaTracker(const StepClock &clock, Outbox &outbox, ClusterMembers &cluster,
    const LocalMachine &local, const KnownMaster &knownMaster)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_cluster(cluster)
    , m_local(local)
    , m_knownMaster(knownMaster)
{
}

void ReplicaTracker::beginTenure(Win win)
{
    m_membersBeforeAlone.clear();
    m_win = isSynchronous() ? win : Win::Ordinary;
    m_rebuilds.clear();
    m_replication = {};
    m_nextSet.reset();
}

bool ReplicaTracker::recordReport(const ReplicationSeen &report)
{
    if (report.number == m_replication.number)
        return false;
    m_replication = report;
    m_replicationAt = m_clock.now();
    if (hasEnoughReplicas() && !mutated(Mutation::NewDataStayNew))
        m_win = Win::Ordinary;
    std::erase_if(
        m_rebuilds, [this](const auto &rebuild) { return !hasEveryCommit(rebuild.first); });
    return true;
}

bool ReplicaTracker::isSynchronous() const
{
    if (!m_cluster.set() || !m_local.dataRules())
        return false;
    if (m_cluster.set()->policy().replication == Replication::Unspecified
        || mutated(Mutation::SynchronousFromFile))
        return m_local.dataRules()->isSynchronous && m_cluster.set()->size() >= 3
            && (!isDefaultPending() || mutated(Mutation::DefaultAppliesAtOnce));
    return m_cluster.set()->isSynchronous()
        || (m_cluster.oldSet() && m_cluster.oldSet()->isSynchronous());
}

bool ReplicaTracker::isDefaultPending() const
{
    return m_local.dataRules() && m_local.dataRules()->isModeImplied
        && !(m_cluster.set() && m_cluster.set()->isSynchronous());
}

std::optional<bool> ReplicaTracker::agreedSynchronous() const
{
    const bool own = m_local.dataRules() && m_local.dataRules()->isSynchronous;
    const bool isAgreed = std::ranges::all_of(m_cluster.peers().all(), [&](const Peer &peer) {
        return !m_cluster.hears(peer.id) || peer.membership.wantsSynchronous != !own;
    });
    // The master's own file is enough if it already obeys it, or if no other member has data.
    // Otherwise, at least one other voter with data must have reported the same value.
    const WantedMembers &wanted = m_cluster.configured().wanted;
    const bool isOwnFileEnough = (own && isSynchronous())
        || (wanted && countElectable(*wanted) == 1 && m_cluster.isVoter()
            && countDataMembers() == 1);
    const bool isConfirmedByPeer
        = std::ranges::any_of(m_cluster.peers().all(), [&](const Peer &peer) {
              return m_cluster.hears(peer.id) && m_cluster.set()->contains(peer.id)
                  && (peer.membership.wantsSynchronous || !m_local.dataRules());
          });
    return isAgreed && (isOwnFileEnough || isConfirmedByPeer) ? std::optional(own) : std::nullopt;
}

bool ReplicaTracker::hasData(const Member &member) const
{
    const Member *before = m_cluster.oldSet() ? m_cluster.oldSet()->find(member.id) : nullptr;
    if (!member.isWitness || (before && !before->isWitness) || member.id == m_cluster.self())
        return true;
    const Peer *peer = m_cluster.findPeer(member.id);
    return peer && peer->membership.wantsSynchronous && !m_cluster.isWitnessByFile(member.id);
}

std::size_t ReplicaTracker::countDataMembers() const
{
    return std::size_t(std::ranges::count_if(
        m_cluster.set()->members(), [this](const Member &member) { return hasData(member); }));
}

std::size_t ReplicaTracker::requiredCopies(const Mandate *mandate) const
{
    const VoterSet &set = *m_cluster.set();
    const SharedVoterSet &oldSet = m_cluster.oldSet();
    // Fewer copies than a majority are safe only in this set. Another set can elect a master until
    // a majority has stored this one, or one with the same members, under the master's term.
    const bool isOnlySet = mandate && m_cluster.isSetOfOwnTerm(*mandate)
        && (!oldSet || (oldSet->epoch().term >= mandate->token && oldSet->size() == set.size()));
    return set.isSynchronous() && (isOnlySet || mutated(Mutation::FewerCopiesAtOnce))
        ? set.copiesPerCommit(countDataMembers())
        : set.majority();
}

bool ReplicaTracker::prepareCommitRule(const Mandate &mandate, const VoterSet &next)
{
    if (!isSynchronous() || next.size() == m_cluster.set()->size()
        || mutated(Mutation::ResizeWithFewerCopies))
        return true;
    // A majority overlaps every majority of the next set. If all members with data have each
    // commit, so have all that the next set can elect, because a newcomer enters as a witness.
    const Member *own = next.find(m_cluster.self());
    const bool isSafe = (own && !own->isWitness && countElectable(next.members()) == 1)
        || requiredCopies(&mandate) >= std::min(m_cluster.set()->majority(), countDataMembers());
    const SharedCommitRule before = m_commitRule;
    m_nextSet = isSafe ? std::nullopt : std::optional(NextSet{next, m_cluster.set()->epoch()});
    updateCommitRule(&mandate);
    return (isSafe || m_nextSet) && m_commitRule == before;
}

bool ReplicaTracker::isNextSetDue() const
{
    return m_nextSet->replaces == m_cluster.set()->epoch()
        && isMajority(m_nextSet->set, [this](const NodeId &id) {
               return m_cluster.hears(id) && hasData(*m_nextSet->set.find(id));
           });
}

void ReplicaTracker::updateCommitRule(const Mandate *mandate)
{
    // The stricter rule must not block commits for a change that cannot be completed.
    if (m_nextSet && (!mandate || !isNextSetDue() || m_clock.now() >= m_nextSet->until))
        m_nextSet.reset();
    if (!isSynchronous()) {
        m_commitRule.reset();
        m_replication.rule = {};
        return;
    }
    const VoterSet &set = m_nextSet ? m_nextSet->set : *m_cluster.set();
    const std::size_t copies = m_nextSet ? set.majority() : requiredCopies(mandate);
    CommitRule rule;
    rule.requiredAckCount = std::uint32_t(copies - (set.contains(m_cluster.self()) ? 1 : 0));
    for (const Member &member : set.members()) {
        // Do not count acknowledgements from machines that the local configuration file lists as
        // witnesses. This is safe even if the file is wrong: the required number stays the same, so
        // leaving a machine out only makes the rule stricter. If the rule needs all members with
        // data, no other machine may take their place.
        if (!m_cluster.isWitnessByFile(member.id)
            && (copies >= set.copiesNeeded() || hasData(member)))
            rule.acknowledgingMachines.push_back(member.id);
    }
    if (!m_commitRule || *m_commitRule != rule)
        m_commitRule = std::make_shared<const CommitRule>(std::move(rule));
    if (m_nextSet && m_nextSet->until == kNever && isCommitRuleConfirmed())
        m_nextSet->until = m_clock.now() + kBarrierAgeMaxFactor * m_clock.timing().failoverWithin;
}

bool ReplicaTracker::areCommitsProtected(const Mandate &mandate) const
{
    if (!mandate.isLeading())
        return false;
    const bool isStored = m_cluster.set()->isSynchronous() && m_cluster.isSetOfOwnTerm(mandate)
        && (!m_cluster.oldSet()
            || (m_cluster.oldSet()->isSynchronous()
                && m_cluster.oldSet()->epoch().term >= mandate.token));
    // Commits stop counting as protected as soon as the master decides to end synchronous
    // replication. Until then, it is enough that the primary waits for at least one replica, even
    // if it does so under an outdated commit rule.
    return isStored && mandate.endsSynchronousSince == kNever
        && m_replication.rule.requiredAckCount > 0 && !isAlone(mandate);
}

std::vector<Member> ReplicaTracker::aimedMembers() const
{
    std::vector<Member> members = *m_cluster.configured().wanted;
    if (!isSynchronous())
        return members;
    // While the master may be committing alone, only membersWithDueRoles() changes a role.
    const bool isMasterAlone = std::ranges::all_of(m_cluster.set()->members(),
        [this](const Member &member) { return member.isWitness || member.id == m_cluster.self(); });
    for (Member &member : members) {
        const Member *present = m_cluster.set()->find(member.id);
        if (member.id != m_cluster.self() && (!present || present->isWitness)
            && (isMasterAlone || !hasEveryCommit(member.id)))
            member.isWitness = true;
    }
    return members;
}

std::optional<std::vector<Member>> ReplicaTracker::membersWithDueRoles(Mandate &mandate)
{
    // A standby that is master cannot commit alone, because a set needs an electable member.
    if (!isSynchronous() || !m_cluster.isVoter() || m_replication.number == 0)
        return std::nullopt;
    std::vector<Member> members = m_cluster.set()->members();
    if (mustCommitAlone()) {
        if (countElectable(members) > 1)
            m_membersBeforeAlone = members;
        for (Member &member : members)
            member.isWitness = member.id != m_cluster.self();
    } else if (isAlone(mandate) && (hasEnoughReplicas() || mutated(Mutation::AloneEndsEarly))) {
        // A replica that is still behind returns too. The others refuse it their votes (D1). A
        // newcomer that is still copying does not, because D4 would then no longer apply.
        const WantedMembers &wanted = m_cluster.configured().wanted;
        for (Member &member : members) {
            const bool isAbsentVoter = !m_cluster.hears(member.id) && wanted
                && std::ranges::count(*wanted, Member{member.id}) > 0;
            const bool isNewcomer = !m_membersBeforeAlone.empty() && !hasEveryCommit(member.id)
                && std::ranges::count(m_membersBeforeAlone, Member{member.id}) == 0;
            member.isWitness = isNewcomer || (!hasData(member) && !isAbsentVoter);
        }
        if (!mutated(Mutation::AloneEndsEarly)
            && !dataRefusalOfSet(mandate, VoterSet(Epoch{}, members)).empty())
            return std::nullopt;
    }
    return members == m_cluster.set()->members() ? std::nullopt : std::optional(members);
}

bool ReplicaTracker::hasEveryCommit(const NodeId &id) const
{
    return std::ranges::count(m_replication.whole, id) > 0;
}

bool ReplicaTracker::hasEnoughReplicas() const
{
    return m_replication.whole.size()
        >= std::max<std::size_t>(m_replication.rule.requiredAckCount, 1);
}

bool ReplicaTracker::isReportSettled() const
{
    return m_clock.now() >= m_replicationAt + m_clock.timing().failoverWithin;
}

const Member *ReplicaTracker::findOnlyReplica() const
{
    const VoterSet &set = *m_cluster.set();
    const WantedChanged &file = m_cluster.configured();
    // Only a set that is marked as synchronous bars the standbys, which would lack the commits.
    const bool mayHaveStandbys
        = !set.isSynchronous() && (!file.complete || file.others.size() + 1 > set.size());
    const Member *own = set.find(m_cluster.self());
    const bool isByFile = mutated(Mutation::AloneByFile);
    if (mayHaveStandbys || !own || own->isWitness || countElectable(set.members()) != 2
        || (isByFile && (!file.wanted || countElectable(*file.wanted) != 2)))
        return nullptr;
    return &*std::ranges::find_if(
        set.members(), [own](const Member &member) { return !member.isWitness && &member != own; });
}

bool ReplicaTracker::mustCommitAlone() const
{
    const bool isLate = isReportSettled();
    if (const Member *replica = findOnlyReplica();
        replica && !hasEveryCommit(replica->id) && (isLate || !m_cluster.hears(replica->id)))
        return true;
    if (!m_cluster.set()->isSynchronous() || mutated(Mutation::NewDataAwaitReplicas))
        return false;
    // A report lists no replica until the primary has confirmed the commit rule.
    const bool isNew = m_win == Win::ReplacedData
        || (m_win == Win::LossAccepted && isLate && isCommitRuleConfirmed());
    return isNew && !hasEnoughReplicas();
}

Approval ReplicaTracker::decideRebuild(const NodeId &id) const
{
    if (!m_commitRule || countElectable(m_cluster.set()->members()) == 1 || findOnlyReplica()
        || mutated(Mutation::RebuildBlocksCommits))
        return {Approval::Verdict::Approved, {}};
    if (!isCommitRuleConfirmed())
        return {Approval::Verdict::Pending,
            "the primary has not reported yet which replicas commits need"};
    // A slow disk or a reconnection takes a replica off the report for a moment.
    if (!hasEnoughReplicas() && !isReportSettled())
        return {Approval::Verdict::Pending, "commits have only just stalled, and may continue"};
    const auto stays = [&](const NodeId &other) {
        const auto rebuild = m_rebuilds.find(other);
        return other != id && m_cluster.hears(other)
            && (rebuild == m_rebuilds.end() || m_clock.now() >= rebuild->second);
    };
    if (hasEveryCommit(id) && hasEnoughReplicas()
        && std::ranges::count_if(m_replication.whole, stays) < m_commitRule->requiredAckCount)
        return {Approval::Verdict::Refused,
            "commits need the replica on " + id.value()
                + ", and would block until its base backup has ended"};
    return {Approval::Verdict::Approved, {}};
}

void ReplicaTracker::recordRebuild(const NodeId &id)
{
    if (!mutated(Mutation::RebuildsOverlap))
        m_rebuilds[id] = m_clock.now() + kRebuildStartTimeout;
}

bool ReplicaTracker::isAlone(const Mandate &mandate) const
{
    const auto &members = m_cluster.set()->members();
    // Check that neither another voter nor a standby (a non-voting machine) can be elected:
    // - Every other voter must be a witness.
    // - There must be no standbys, unless the voter set is marked as synchronous. That mark makes
    //   the voters reject standbys (D4). Voter sets from earlier releases lack the mark.
    return mandate.isLeading()
        && (m_cluster.set()->isSynchronous()
            || m_cluster.configured().others.size() + 1 == members.size())
        && std::all_of(members.begin(), members.end(), [this](const Member &member) {
               return member.isWitness || member.id == m_cluster.self();
           });
}

std::uint64_t ReplicaTracker::aloneSince(const Mandate &mandate) const
{
    const bool isHeld = !m_cluster.oldSet() || mutated(Mutation::AloneBeforeHeld);
    return m_replication.number != 0 && !hasEnoughReplicas() && isAlone(mandate) && isHeld
            && m_cluster.isSetOfOwnTerm(mandate)
        ? m_replication.number
        : 0;
}

bool ReplicaTracker::limitsLag() const
{
    return m_local.dataRules() && m_local.dataRules()->candidateLagMax != kUnlimitedLag
        && !isSynchronous();
}

bool ReplicaTracker::mayLack(const DataPosition &behind, const DataPosition &newest) const
{
    return !isSynchronous() && !m_cluster.isBelowFloor(behind) && behind.token == newest.token
        && newest.offset - behind.offset <= m_local.dataRules()->candidateLagMax;
}

std::vector<NodeId> ReplicaTracker::laggingMachines() const
{
    std::vector<NodeId> machines;
    if (!m_knownMaster.isSelf()
        && (m_local.state().isDataLate || m_local.isLocalReplicaBelowFloor()))
        machines.push_back(m_cluster.self());
    for (const Peer &peer : m_cluster.peers().all()) {
        // Machines publish their positions only while there is no master.
        const bool isLagging = m_knownMaster.current()
            ? peer.membership.lacksOnlyWrites && !peer.membership.isLearner
                && !m_cluster.set()->isSynchronous()
            : m_cluster.isBelowFloor(peer.service.data) && peer.service.data->offset != 0;
        if (isLagging && m_cluster.hears(peer.id))
            machines.push_back(peer.id);
    }
    return machines;
}

std::vector<NodeId> ReplicaTracker::blockingVoters() const
{
    std::vector<NodeId> voters;
    if (!m_cluster.set() || (m_local.dataRules() && !isSynchronous() && !limitsLag()))
        return voters;
    for (const Member &member : m_cluster.set()->members()) {
        const Peer *peer = m_cluster.findPeer(member.id);
        const bool mayBlock = member.id == m_cluster.self()
            ? m_local.state().maintenance && m_local.dataRules() && !m_knownMaster.isSelf()
            : m_cluster.hears(member.id) && peer->isInMaintenance
                && peer->membership.wantsSynchronous.has_value();
        if (mayBlock)
            voters.push_back(member.id);
    }
    return voters;
}

void ReplicaTracker::readBarrier(Mandate &mandate)
{
    mandate.barriers.dropPositionsRequestedBefore(
        m_clock.now() - kBarrierAgeMaxFactor * m_clock.timing().failoverWithin);
    if (m_local.dataRules() && mandate.barriers.areRequested(m_clock.now()))
        m_outbox.requestDataRead();
}

bool ReplicaTracker::hasCaughtUp(Mandate &mandate, const NodeId &id, Instant since)
{
    if (id == m_cluster.self())
        return true;
    if (!m_cluster.hears(id))
        return false;
    if (!m_local.dataRules())
        return true;
    const Peer &peer = *m_cluster.findPeer(id);
    // An empty `wantsSynchronous` means that the peer has no database, so it cannot catch up.
    if (!peer.membership.wantsSynchronous)
        return false;
    mandate.barriers.keepPollingPrimaryUntil(m_clock.now() + m_clock.timing().failoverWithin);
    const std::optional<DataPosition> barrier
        = mandate.barriers.firstPositionRequestedSince(std::max(since, peer.dataKnownSince));
    return barrier && peer.reached && peer.reached->token == barrier->token
        && (*peer.reached >= *barrier || mayLack(*peer.reached, *barrier));
}

bool ReplicaTracker::hasReachedFirstBarrier(Mandate &mandate, const NodeId &id)
{
    const bool isNear = hasCaughtUp(mandate, id);
    Peer &peer = *m_cluster.findPeer(id);
    if (!m_local.dataRules() || mutated(Mutation::LearnerMayLag))
        return isNear;
    // A lower barrier replaces it, because Redis may count from 0 again after a restart.
    const auto barrier = mandate.barriers.firstPositionRequestedSince(peer.dataKnownSince);
    if (!peer.firstBarrier || peer.firstBarrier->token != mandate.token
        || (barrier && barrier < peer.firstBarrier))
        peer.firstBarrier = barrier;
    return m_cluster.hears(id) && peer.firstBarrier && peer.hasReached(*peer.firstBarrier);
}

std::string ReplicaTracker::dataRefusalOfSet(Mandate &mandate, const VoterSet &next)
{
    if (!m_local.dataRules() || mutated(Mutation::ChangeWithoutData))
        return {};
    const Member *own = next.find(m_cluster.self());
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
                && (later.isWitness ? keepsData : later.id == m_cluster.self()));
    };
    if (std::ranges::equal(m_cluster.set()->members(), next.members(), isNoRisk))
        return {};
    // With synchronous replication, first require that the primary has confirmed the current commit
    // rule. Each write after that confirmation is on a member of every majority of the next set
    // (see prepareCommitRule()). Only the earlier writes then need to be checked.
    updateCommitRule(&mandate);
    if (isSynchronous() && !isCommitRuleConfirmed())
        return "the primary has not confirmed yet that commits wait for replicas";
    const Instant since = isSynchronous() ? m_replicationAt : Instant::min();
    const auto isLagging = [&](const NodeId &id) {
        return m_cluster.isWitnessByFile(id) || !hasCaughtUp(mandate, id, since)
            || (id != m_cluster.self() && m_cluster.findPeer(id)->membership.isLearner);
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

bool ReplicaTracker::isCommitRuleConfirmed() const
{
    return m_commitRule && m_replication.rule == *m_commitRule;
}

} // namespace clustd::election
