#pragma once

#include "election/cluster_members.h"
#include "election/known_master.h"
#include "election/local_machine.h"
#include "election/outbox.h"
#include "election/step_clock.h"

#include <optional>

namespace clustd::election {

/// Rolling restarts of the database servers: one server at a time, and the primary last (J6).
class RestartTurns
{
public:
    RestartTurns(const StepClock &clock, Outbox &outbox, const ClusterMembers &cluster,
        const LocalMachine &local, const KnownMaster &knownMaster);

    // The local server
    /// Records when a planned restart of the local database server becomes due, and when it begins.
    /// The daemon sets SelfChanged::isRestartDue while the restart is pending, and clears it as it
    /// begins the restart. Call this function whenever that flag may have changed.
    /// @param wasDue the flag's previous value
    void trackRestart(bool wasDue);
    /// Marks the planned restart as finished once the local database server replicates again, or
    /// after a timeout if it runs without replicating.
    ///
    /// The timeout prevents a deadlock. The primary restarts only after the replicas have finished,
    /// but a replica may be unable to replicate until the primary has restarted with the new
    /// settings.
    void trackRestart(const DataRead &read);
    void recordHeartbeat(const Heartbeat &heartbeat) { m_hasRestartTurn = heartbeat.mayRestart; }
    /// Whether a restart is due or in progress.
    [[nodiscard]] bool isPlanned() const
    {
        return m_restartDueSince != kNever || m_restartedAt != kNever;
    }
    /// Returns this machine's state in a rolling restart. If the database server does not come back
    /// after its restart, the state stays UnderWay. That blocks further restarts, so a bad setting
    /// reaches no other server.
    [[nodiscard]] PlannedRestart plannedRestart() const;
    [[nodiscard]] bool mayRestart() const;

    // On the master
    void assignRestartTurn();
    [[nodiscard]] bool isTurnOf(const NodeId &id) const { return m_assignedTurn == id; }
    void endTenure() { m_assignedTurn.reset(); }

private:
    /// Returns true if a restart is due and the local database server is down or not replicating.
    /// Such a server restarts without waiting for its turn, so that it does not delay the other
    /// machines.
    [[nodiscard]] bool isServerDown() const;

    const StepClock &m_clock;
    Outbox &m_outbox;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const KnownMaster &m_knownMaster;

    Instant m_restartDueSince = kNever;
    Instant m_restartedAt = kNever; ///< The server has not replicated since then.
    bool m_hasRestartTurn = false; ///< From the last heartbeat.
    std::optional<NodeId> m_assignedTurn; ///< The machine that this master allows to restart.
};

} // namespace clustd::election
