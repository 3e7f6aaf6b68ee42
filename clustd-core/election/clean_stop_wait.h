#pragma once

#include "election/clean_stop.h"
#include "election/cluster_members.h"
#include "election/known_master.h"
#include "election/local_machine.h"
#include "election/outbox.h"
#include "election/replica_tracker.h"
#include "election/step_clock.h"
#include "election/vote_record.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// Keeps a machine that was stopped cleanly from campaigning while another machine may still
/// return with newer data (D13). A shutdown of the whole site then loses no asynchronous commits.
class CleanStopWait
{
public:
    /// The limit of the wait. It counts from when this machine first hears a majority.
    static constexpr Duration kTimeout = std::chrono::minutes(2);
    /// How long a machine that returns just before the limit has to start its database.
    static constexpr Duration kStartTimeout = std::chrono::seconds(30);

    CleanStopWait(const StepClock &clock, Outbox &outbox, const VoteRecord &votes,
        const ClusterMembers &cluster, const LocalMachine &local, const KnownMaster &knownMaster,
        const ReplicaTracker &replicas, const std::optional<CleanStop> &stored);

    /// Records a heartbeat that this machine has accepted or sent.
    void recordHeartbeat(const NodeId &master, Term term);
    void recordStatus(const NodeId &from, const NodeStatus &status);
    /// Must be called before KnownMaster handles @p released.
    void recordRelease(const ReleasedIncarnation &released);
    /// Records that clustd is stopping. From now on, no heartbeat erases the record.
    void recordShutdown();
    /// Returns true if the wait has just ended without a master.
    [[nodiscard]] bool update();

    [[nodiscard]] bool isWaiting() const { return m_state == State::Waiting; }
    /// Whether the local data must be read regularly, to see when replication begins.
    [[nodiscard]] bool isReconnecting() const { return m_state == State::Reconnecting; }
    /// The machines that have newer data, or may have. An address stands in for an unknown id.
    [[nodiscard]] std::vector<NodeId> awaitedMachines() const;
    /// Returns why this machine must not campaign, or an empty string.
    [[nodiscard]] std::string refusal() const;
    /// What the next daemon on this machine must receive as Options::cleanStop.
    [[nodiscard]] std::optional<CleanStop> recordToStore() const;

private:
    enum class State {
        Idle,
        Waiting,
        Reconnecting, ///< A master was heard, but the local replica does not follow it yet.
        Stopping
    };
    struct PeerReport
    {
        Term term;
        bool hasPlaceholder = false; ///< The peer has reported its tenure, but no data offset.
    };

    [[nodiscard]] bool hasAsynchronousData() const;
    /// Whether the recorded master is known to be the last one, and to still have its data.
    [[nodiscard]] bool isLastMasterConfirmed() const;
    [[nodiscard]] bool mayKeepData(const Peer &peer) const;
    [[nodiscard]] bool hasTimedOut() const;
    /// Returns why the wait is over, or null.
    [[nodiscard]] const char *reasonToEnd() const;

    const StepClock &m_clock;
    Outbox &m_outbox;
    const VoteRecord &m_votes;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const KnownMaster &m_knownMaster;
    const ReplicaTracker &m_replicas;

    State m_state;
    CleanStop m_record;
    std::map<NodeId, PeerReport> m_reports; ///< From the statuses received during this wait.
    Instant m_deadline = kNever;
};

} // namespace clustd::election
