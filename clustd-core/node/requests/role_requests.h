#pragma once

#include "mastership/switchover_order.h"
#include "node/changes/move_guard.h"
#include "node/health/service_failure_tracker.h"
#include "node/state/drain_relay.h"
#include "node/state/event_log.h"
#include "node/status/explanations.h"
#include "node/status/master_change_tracker.h"

namespace clustd::node {

/// Carries out the operator requests that affect which machine is master: `switchover`,
/// `maintenance` and `adopt`. It tracks each request until it is complete. Thread: the cluster
/// thread.
class RoleRequests : public QObject
{
    Q_OBJECT
public:
    struct Collaborators
    {
        const OwnMachine &self;
        const Peers &peers;
        const Explanations &explanations;
        PersistentSettings &settings;
        ServiceFailureTracker &failureTracker;
        MasterChangeTracker &masterChangeTracker;
        EventLog &events;
        mastership::ElectionLoop &election;
        mastership::PolicyLoop &policy;
        mastership::Services &services;
        DrainRelay &drains;
    };
    /// All references must outlive this object.
    explicit RoleRequests(const Collaborators &parts);

    void handleSwitchover(const serving::SwitchoverRequest &request, serving::Reply reply);
    void handleMaintenance(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    /// Returns @p request, which a later `maintenance off` or `pause` then cancels too.
    [[nodiscard]] serving::MaintenanceRequest cancellable(
        serving::MaintenanceRequest request) const;
    /// M10: calls @p proceed with the successor, if any, once this machine may begin to leave.
    /// Otherwise it answers through @p reply.
    void guardDeparture(const serving::LeaveRequest &request, const serving::Reply &reply,
        const MoveGuard::Proceed &proceed);
    /// M10: a master that reloads @p config hands over if that takes its role of voter away.
    void guardReload(const config::Config &config, const MoveGuard::Then &then);
    void handleDeclareMachinesLost(
        const QStringList &ids, const serving::Asker &asker, const serving::Reply &reply);

    /// Checks whether this machine has just become the active master, which decides the result of
    /// any switchover that is pending here. Call it after each step of the election.
    void note(const election::Situation &situation);
    /// Handles the expiry of maintenance and the timeout of a switchover. Call it about once a
    /// second.
    void look();

private:
    [[nodiscard]] MoveGuard::Sources guardSources() const;
    [[nodiscard]] election::MoveCircumstances circumstancesOfMove(
        const std::optional<NodeId> &to) const;
    [[nodiscard]] mastership::PolicyLoop::LossCheck lossCheckOf(
        const serving::SwitchoverRequest &request);
    [[nodiscard]] mastership::PolicyLoop::LossCheck lossCheckOf(
        const mastership::HandOverWanted &wanted);
    [[nodiscard]] Duration successorTimeout(const serving::SwitchoverRequest &request) const;
    [[nodiscard]] bool refuseIfSwitchoverImpossible(
        const serving::SwitchoverRequest &request, const serving::Reply &reply) const;
    [[nodiscard]] bool waitsForDrain(
        Duration patience, const serving::Reply &reply, const std::function<void()> &retry) const;
    void startSwitchoverAsMaster(
        const serving::SwitchoverRequest &request, serving::Reply reply, Term token);
    [[nodiscard]] bool refuseIfNoSuccessorReachable(
        const std::optional<NodeId> &to, const serving::Reply &reply) const;
    void campaignAcceptingDataLoss(const serving::SwitchoverRequest &request, serving::Reply reply);
    void handOverForMaintenance(const serving::MaintenanceRequest &request,
        const serving::SwitchoverRequest &move, const serving::Reply &reply);
    void setMaintenance(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    void recordSwitchoverRequest(const serving::SwitchoverRequest &request);
    void handleCancelledMove(const QString &why);
    void recordAnySuccessorFailure();

    Collaborators m_collaborators;
    mastership::SwitchoverOrder m_pendingSwitchover;
    MoveGuard m_moveGuard;
    /// Whether this machine was in maintenance at the last check. It is used to detect changes.
    bool m_wasInMaintenance;
    quint64 m_maintenanceOffCount = 0; ///< How many `maintenance off` requests have arrived.
    /// This machine's phase as master (such as starting or active) after the last step of the
    /// election.
    election::Phase m_lastPhase = election::Phase::None;
};

} // namespace clustd::node
