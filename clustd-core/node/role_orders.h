#pragma once

#include "mastership/switchover_order.h"
#include "node/event_log.h"
#include "node/explanations.h"
#include "node/failure_memory.h"
#include "node/role_change.h"

namespace clustd::node {

/// What people order of the role: to move it, to keep a machine out of it, to do without machines
/// that are gone. Each order from its word to its end. Thread: the cluster thread.
class RoleOrders : public QObject
{
    Q_OBJECT
public:
    struct Collaborators
    {
        const OwnMachine &self;
        const Peers &peers;
        const Explanations &explanations;
        KeptSettings &settings;
        Suitability &suitability;
        FailureMemory &failures;
        RoleChange &change;
        EventLog &events;
        mastership::ElectionLoop &election;
        mastership::PolicyLoop &policy;
    };
    /// All outlive this.
    explicit RoleOrders(const Collaborators &parts);

    void switchover(const serving::SwitchoverRequest &request, serving::Reply reply);
    void maintenance(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    void adopt(const QStringList &ids, const serving::Asker &asker, const serving::Reply &reply);

    /// With each step of the election.
    void note(const election::Situation &situation);
    /// Ends what is over. To be called every second or so.
    void look();

private:
    void handOver(const serving::SwitchoverRequest &request, serving::Reply reply, Term token);
    [[nodiscard]] bool refuseIfUnreachable(
        const std::optional<NodeId> &to, const serving::Reply &reply) const;
    void campaignAcceptingLoss(const serving::SwitchoverRequest &request, serving::Reply reply);
    void setMaintenance(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    void checkSuccessorFailure();

    Collaborators m_parts;
    mastership::SwitchoverOrder m_switchover;
    bool m_isInMaintenance; ///< As last seen
    election::Phase m_phase = election::Phase::None; ///< As last seen
};

} // namespace clustd::node
