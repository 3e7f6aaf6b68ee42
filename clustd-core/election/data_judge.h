#pragma once

#include "election/cluster_members.h"
#include "election/local_machine.h"
#include "election/replica_tracker.h"
#include "election/step_clock.h"
#include "election/vote_record.h"

#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// Compares the machines' data, so that a machine with the most recent data becomes master (D1,
/// D2, D8). It also holds the exceptions that an operator has granted.
class DataJudge
{
public:
    DataJudge(const StepClock &clock, const VoteRecord &votes, const ClusterMembers &cluster,
        const LocalMachine &local, const ReplicaTracker &replicas);

    /// Compares a candidate's data position with the local one. Returns the reason for refusing the
    /// vote, or nothing if the candidate's data are recent enough (D1).
    /// @param since a local position that was read before this time may be stale, and must be read
    /// again (D2)
    /// @param isEligible whether this machine could become master itself
    [[nodiscard]] std::optional<Refusal> dataRefusal(const NodeIncarnation &asker,
        const std::optional<DataPosition> &position, Instant since, bool isEligible) const;
    /// The position with which this machine asks for votes.
    [[nodiscard]] std::optional<DataPosition> claimedData() const;
    /// Returns the reason why this machine must not campaign at the cluster's first start (D8), or
    /// an empty string if it may. The check keeps an empty machine from winning while the machine
    /// with the real data is down or slow. It applies until a master of this cluster writes to the
    /// local data.
    [[nodiscard]] std::string firstStartRefusal() const;
    /// After a change of data directory, returns the newest tenure that any commit mark records, if
    /// the local database lacks it (D18).
    [[nodiscard]] std::optional<Term> findMissingTenure() const;
    /// Whether the local database has content, but findMissingTenure() keeps it from being elected.
    [[nodiscard]] bool isDatabaseOutdated() const;
    /// Returns the machines that publish an older position of a database than another machine.
    [[nodiscard]] std::vector<NodeId> machinesWithOlderData() const;
    /// No voter checks the data of the only voter. While that machine is a learner, it therefore
    /// compares them with those of the standbys. Returns why it must not campaign, or an empty
    /// string.
    [[nodiscard]] std::string onlyVoterRefusal() const;
    /// Detects that two machines brought unrelated databases to the cluster's first start (D8).
    /// Returns an error message, or an empty string if there is no such conflict. All machines
    /// report the conflict, including those without data.
    [[nodiscard]] std::string rivalsText() const;
    /// Returns the highest fencing token in the data position of any machine. A candidate chooses a
    /// term above this token, so that its writes rank as newer than all existing data. The token
    /// can be higher than every stored term if the machines lost their state directories but kept
    /// their data.
    [[nodiscard]] Term highestToken() const;
    /// Suspends the tolerance of max_lag, which does not apply to a planned move (M8).
    void refuseLagUntil(Instant time) { m_toleratesLagFrom = time; }

    // Exceptions
    /// Lets this machine be elected with older data (D6). The consent ends at @p until, or with an
    /// election after @p term (M7).
    void acceptLoss(Instant until, Term term);
    [[nodiscard]] bool isLossAccepted() const { return m_clock.now() < m_lossAcceptedUntil; }
    void endLossAcceptance() { m_lossAcceptedUntil = Instant::min(); }
    /// Ends the consent if @p term shows that a later election has taken place.
    void recordPeerTerm(Term term);
    /// Gives up the data of machines that an operator has declared permanently lost.
    void stopWaitingFor(const std::vector<NodeId> &gone);

private:
    const StepClock &m_clock;
    const VoteRecord &m_votes;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const ReplicaTracker &m_replicas;

    Instant m_lossAcceptedUntil = Instant::min();
    Term m_lossAcceptedInTerm = kForEver;
    Instant m_toleratesLagFrom = Instant::min();
    std::vector<NodeId> m_gone;
};

} // namespace clustd::election
