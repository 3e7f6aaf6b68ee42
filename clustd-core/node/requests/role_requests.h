#pragma once

#include "mastership/switchover_order.h"
#include "node/changes/failover_slot_wait.h"
#include "node/changes/unlogged_table_check.h"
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
    void handleDeclareMachinesLost(
        const QStringList &ids, const serving::Asker &asker, const serving::Reply &reply);

    /// Checks whether this machine has just become the active master, which decides the result of
    /// any switchover that is pending here. Call it after each step of the election.
    void note(const election::Situation &situation);
    /// Handles the expiry of maintenance and the timeout of a switchover. Call it about once a
    /// second.
    void look();

private:
    [[nodiscard]] FailoverSlotWait::Sources slotWaitSources() const;
    [[nodiscard]] Duration successorTimeout(const serving::SwitchoverRequest &request) const;
    [[nodiscard]] bool refuseIfSwitchoverImpossible(
        const serving::SwitchoverRequest &request, const serving::Reply &reply) const;
    [[nodiscard]] bool waitsForDrain(
        Duration patience, const serving::Reply &reply, const std::function<void()> &retry) const;
    void checkFailback(const NodeId &to, const std::function<void()> &proceed);
    void checkUnloggedTables(
        const serving::SwitchoverRequest &request, const serving::Reply &reply);
    void awaitFailoverSlots(const serving::SwitchoverRequest &request, const serving::Reply &reply);
    void startSwitchoverAsMaster(
        const serving::SwitchoverRequest &request, serving::Reply reply, Term token);
    [[nodiscard]] bool refuseIfNoSuccessorReachable(
        const std::optional<NodeId> &to, const serving::Reply &reply) const;
    void campaignAcceptingDataLoss(const serving::SwitchoverRequest &request, serving::Reply reply);
    void handOverForMaintenance(const serving::MaintenanceRequest &request,
        const std::optional<NodeId> &to, const serving::Reply &reply);
    void setMaintenance(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    void recordSwitchoverRequest(const serving::SwitchoverRequest &request);
    void handleCancelledMove(const QString &why);
    void recordAnySuccessorFailure();

    Collaborators m_collaborators;
    mastership::SwitchoverOrder m_pendingSwitchover;
    FailoverSlotWait m_failoverSlotWait;
    UnloggedTableCheck m_unloggedTableCheck;
    /// Whether this machine was in maintenance at the last check. It is used to detect changes.
    bool m_wasInMaintenance;
    quint64 m_maintenanceOffCount = 0; ///< How many `maintenance off` requests have arrived.
    /// This machine's phase as master (such as starting or active) after the last step of the
    /// election.
    election::Phase m_lastPhase = election::Phase::None;
};

} // namespace clustd::node
