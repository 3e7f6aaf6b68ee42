#pragma once

#include "election/cluster_members.h"
#include "election/known_master.h"
#include "election/local_machine.h"
#include "election/mandate.h"
#include "election/outbox.h"
#include "election/step_clock.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// Decides whether commits wait for replicas (J1), whether the master may commit alone (D4),
/// and whether a replica has caught up (J2).
class ReplicaTracker
{
public:
    ReplicaTracker(const StepClock &clock, Outbox &outbox, ClusterMembers &cluster,
        const LocalMachine &local, const KnownMaster &knownMaster);

    /// How the master has won its election.
    enum class Win {
        Ordinary,
        LossAccepted, ///< The replicas may need a repair before they can follow it.
        ReplacedData ///< No master has written to its data (D8), so no replica has them.
    };
    void beginTenure(Win win);
    /// Records the primary's report on its replicas. Returns false for a repeated report.
    [[nodiscard]] bool recordReport(const ReplicationSeen &report);

    // Synchronous replication
    /// Whether commits must wait for replicas. During a change to asynchronous replication, the
    /// result stays true until a majority has stored the voter set that records the change.
    [[nodiscard]] bool isSynchronous() const;
    /// See Membership::isDefaultPending.
    [[nodiscard]] bool isDefaultPending() const;
    /// Returns the configured value of `synchronous` if all reachable machines with data agree on
    /// it. Returns nothing if they disagree, or if a recorded mode would change although no other
    /// voter has reported its value.
    [[nodiscard]] std::optional<bool> agreedSynchronous() const;
    /// Computes which replicas must acknowledge a commit, and how many (D3). Any majority that
    /// elects a later master then includes a machine with the commit.
    /// @param mandate is null unless this machine is master
    void updateCommitRule(const Mandate *mandate);
    /// Chooses a commit rule that is also safe in the voter set @p next (D3). Call it after
    /// dataRefusalOfSet() has accepted that set. Returns false if the set must not be issued yet.
    /// If the rule has changed, that check must pass again.
    [[nodiscard]] bool prepareCommitRule(const Mandate &mandate, const VoterSet &next);
    [[nodiscard]] const SharedCommitRule &commitRule() const { return m_commitRule; }
    [[nodiscard]] bool areCommitsProtected(const Mandate &mandate) const;
    /// Returns the configured members. Under synchronous replication, a machine that cannot be
    /// elected yet is listed as a witness until its replica has every committed write.
    [[nodiscard]] std::vector<Member> aimedMembers() const;
    /// Returns the members of the voter set with other roles, if the master must begin or end
    /// committing alone (D4, D16). No majority changes, so the files need not agree on this set.
    [[nodiscard]] std::optional<std::vector<Member>> membersWithDueRoles(Mandate &mandate);
    /// Whether this machine is master and no other machine can be elected. Committing alone is then
    /// safe, because only this master can make another machine electable, by changing the voter set
    /// (D4).
    [[nodiscard]] bool isAlone(const Mandate &mandate) const;
    /// See Situation::aloneSince.
    [[nodiscard]] std::uint64_t aloneSince(const Mandate &mandate) const;

    /// Refuses to rebuild the replica on @p id if commits that complete now would block (D17).
    [[nodiscard]] Approval decideRebuild(const NodeId &id) const;
    /// Stops counting on the replica on @p id, which the primary may list for a moment longer.
    void recordRebuild(const NodeId &id);

    // Replication lag
    /// Whether the master must watch the lag of its replicas.
    [[nodiscard]] bool limitsLag() const;
    /// Whether a machine whose data are at @p behind may become master although another machine has
    /// newer data. Only asynchronous replication allows this, and only for a lag of up to max_lag
    /// (D6).
    [[nodiscard]] bool mayLack(const DataPosition &behind, const DataPosition &newest) const;
    [[nodiscard]] std::vector<NodeId> laggingMachines() const;
    /// Returns the voters on which a failover cannot rely. A machine in maintenance does not
    /// campaign, but it may have the newest data when the master fails, and then refuses the other
    /// candidates.
    [[nodiscard]] std::vector<NodeId> blockingVoters() const;

    // Catching up
    void readBarrier(Mandate &mandate);
    /// Whether the replica on machine @p id has every write that was committed before @p since. It
    /// must also have the writes from before the master first heard of that machine's current
    /// incarnation and database. With asynchronous replication, the replica may be up to `max_lag`
    /// behind.
    ///
    /// Side effect: the master keeps polling the primary's position, which this check needs.
    [[nodiscard]] bool hasCaughtUp(
        Mandate &mandate, const NodeId &id, Instant since = Instant::min());
    /// Whether machine @p id has reached, without any tolerance, the first barrier that this master
    /// read for it (J3). That barrier does not expire, so a replica that is steadily behind gets
    /// there.
    [[nodiscard]] bool hasReachedFirstBarrier(Mandate &mandate, const NodeId &id);
    /// Checks whether changing to the voter set @p next could lose data. Returns the reason why a
    /// master elected by that set might lack committed writes, or an empty string if the change is
    /// safe.
    [[nodiscard]] std::string dataRefusalOfSet(Mandate &mandate, const VoterSet &next);

private:
    /// A voter set whose commit rule applies before the set is issued.
    struct NextSet
    {
        VoterSet set;
        Epoch replaces;
        Instant until = kNever; ///< Set when the primary has confirmed the rule.
    };

    /// Whether @p member of the voter set can be elected, or has reported that it keeps data.
    [[nodiscard]] bool hasData(const Member &member) const;
    [[nodiscard]] std::size_t countDataMembers() const;
    /// Returns how many members of the voter set must have a commit.
    [[nodiscard]] std::size_t requiredCopies(const Mandate *mandate) const;
    [[nodiscard]] bool isCommitRuleConfirmed() const;
    [[nodiscard]] bool hasEveryCommit(const NodeId &id) const;
    /// Whether the last report lists as many replicas with every commit as a commit needs. Only the
    /// report decides, so no report both lets the primary commit alone and makes a replica
    /// electable.
    [[nodiscard]] bool hasEnoughReplicas() const;
    /// Whether the last report has stood for `failover_within`.
    [[nodiscard]] bool isReportSettled() const;
    /// Returns the only other electable member, if the master may commit alone without it (D4).
    [[nodiscard]] const Member *findOnlyReplica() const;
    [[nodiscard]] bool mustCommitAlone() const;
    /// Whether commits could complete under the rule of the next set, and that set is still due.
    [[nodiscard]] bool isNextSetDue() const;

    const StepClock &m_clock;
    Outbox &m_outbox;
    ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const KnownMaster &m_knownMaster;

    SharedCommitRule m_commitRule;
    std::optional<NextSet> m_nextSet;
    ReplicationSeen m_replication; ///< The last report of this tenure.
    Instant m_replicationAt; ///< When that report arrived.
    Win m_win = Win::Ordinary; ///< It becomes ordinary once enough replicas have followed.
    /// The set before the master last began to commit alone; empty if that was in another tenure.
    std::vector<Member> m_membersBeforeAlone;
    /// The replicas whose rebuild was approved, and the time until which a report may list them.
    std::map<NodeId, Instant> m_rebuilds;
};

} // namespace clustd::election
