#pragma once

#include "election/cluster_members.h"
#include "election/local_machine.h"
#include "election/mandate.h"
#include "election/replica_tracker.h"
#include "election/step_clock.h"
#include "election/voter_set_changer.h"

#include <optional>

namespace clustd::election {

/// The master's record of the `leave` or `maintenance on` that it has approved, and its checks
/// of a departure (J4).
class Approvals
{
public:
    Approvals(const StepClock &clock, ClusterMembers &cluster, const LocalMachine &local,
        ReplicaTracker &replicas, VoterSetChanger &setChanger);

    /// Decides whether a machine may leave the cluster. If the machine is already leaving, the
    /// result reports its progress.
    /// @param heir the machine that takes over if the master itself leaves
    [[nodiscard]] Approval decideDeparture(
        Mandate &mandate, const NodeId &machine, const std::optional<NodeId> &heir);

    /// Records an approved command for a peer, and makes that peer ineligible.
    void reserve(const ApprovalAsked &approved);
    /// Keeps @p peer from becoming master if it has a reservation. A reservation records that the
    /// master has approved `leave` or `maintenance on` for that peer. It ends when the peer's
    /// status shows the command's effect, or when the time `failover_within` has passed.
    void applyReservation(Peer &peer);
    [[nodiscard]] std::optional<NodeId> reservedMachine() const;
    /// Whether a status from before the last reservation may still arrive.
    [[nodiscard]] bool hasJustReserved() const;
    /// The previous master may have just approved a command, so this counts as a reservation.
    void beginTenure();
    void endTenure();

private:
    const StepClock &m_clock;
    ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    ReplicaTracker &m_replicas;
    VoterSetChanger &m_setChanger;

    struct Reservation
    {
        ApprovalAsked approved;
        Instant until;
    };
    std::optional<Reservation> m_reservation;
    Instant m_reservedAt = Instant::min();
};

} // namespace clustd::election
