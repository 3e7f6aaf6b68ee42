#pragma once

#include "election/cluster_members.h"
#include "election/data_judge.h"
#include "election/local_machine.h"
#include "election/mandate.h"
#include "election/planned_move.h"
#include "election/replica_tracker.h"
#include "election/step_clock.h"

#include <optional>

namespace clustd::election {

/// Chooses the successor in a handover. It checks a planned move before the service stops (M7),
/// and again afterwards (M8).
class MoveChecker
{
public:
    MoveChecker(StepClock &clock, const ClusterMembers &cluster, const LocalMachine &local,
        const ReplicaTracker &replicas, DataJudge &dataJudge);

    /// Decides whether a successor is ready, so that the service may stop. As a side effect, the
    /// master keeps polling the positions, which this check needs.
    [[nodiscard]] MoveVerdict judge(Mandate &mandate, const PendingMove &move) const;
    /// Decides whether the master may step down now that its service has stopped. The master waits
    /// while the obstacle is temporary, and cancels the move for any other obstacle.
    [[nodiscard]] MoveVerdict judgeAfterStop(Mandate &mandate);
    /// Blocks automatic moves for a while.
    void recordCancellation();

    /// Returns the machine that would take over now, preferably @p to.
    [[nodiscard]] std::optional<NodeId> successor(
        const Mandate &mandate, const std::optional<NodeId> &to) const;
    /// A failing service may be unable to report its position, and must be able to move
    /// nevertheless.
    [[nodiscard]] bool comparesPositions(const HandOverAsked &request) const;
    /// Brings the next heartbeat forward, because each heartbeat makes the replicas report their
    /// positions. The interval grows with the time that the master has been waiting.
    void pollPositions(const Mandate &mandate, Instant waitingSince);

private:
    /// Checks that the voters could elect a successor right now.
    [[nodiscard]] MoveVerdict judgeVoters(bool acceptsLoss) const;
    /// Checks that @p peer could take over right now, with every write from before the request.
    [[nodiscard]] MoveVerdict judgeSuccessor(
        const Mandate &mandate, const Peer &peer, const PendingMove &move) const;

    StepClock &m_clock;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const ReplicaTracker &m_replicas;
    DataJudge &m_dataJudge;

    Instant m_automaticMovesFrom = Instant::min();
};

} // namespace clustd::election
