#pragma once

#include "node/approvals.h"
#include "node/explanations.h"
#include "node/role_orders.h"
#include "node/view_sources.h"

namespace clustd::node {

/// The requests that take this machine out of service: `maintenance`, `leave` and `let_go`. They
/// change nothing before the master has approved them (J4). Thread: the cluster thread.
class MembershipRequests
{
public:
    struct Collaborators
    {
        const ViewSources &sources;
        const Explanations &explanations;
        Alarms &alarms;
        Approvals &approvals;
        RoleOrders &role;
    };
    /// All outlive this object.
    explicit MembershipRequests(const Collaborators &parts)
        : m_parts(parts)
    {
    }

    void maintenance(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    /// Begins the departure, or reports its progress. See docs/PROTOCOL.md, Joining.
    void leave(const serving::LeaveRequest &request, const serving::Reply &reply);
    /// Lets the services run on if the daemon is stopped soon. Until then it changes nothing.
    void letGo(const serving::Asker &asker, const serving::Reply &reply);
    /// Whether a daemon that stops now is to leave its services running.
    [[nodiscard]] bool releasesServices() const;

    /// To be called about once a second.
    void updateAlarms();

private:
    [[nodiscard]] bool isDeparting() const;
    [[nodiscard]] bool isLastMachine(bool isForced) const;
    [[nodiscard]] QCborMap departureReply(QCborMap approval, bool isLastMachine) const;

    Collaborators m_parts;
    Instant m_releaseServicesUntil = Instant::min();
    Instant m_synchronousDiffersSince = kNever;
};

} // namespace clustd::node
