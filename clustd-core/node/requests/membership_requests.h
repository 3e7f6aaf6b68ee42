#pragma once

#include "node/changes/membership_approvals.h"
#include "node/requests/role_requests.h"
#include "node/status/explanations.h"
#include "node/status/view_sources.h"

namespace clustd::node {

/// Handles the client requests that withdraw this machine from the cluster, temporarily or for
/// good. `maintenance on` and `leave` first ask the master, which approves one request at a time
/// (J4). Thread: the cluster thread.
class MembershipRequests
{
public:
    struct Collaborators
    {
        const ViewSources &viewSources;
        const Explanations &explanations;
        Alarms &alarms;
        MembershipApprovals &approvals;
        RoleRequests &roleRequests;
    };
    /// All references must outlive this object.
    explicit MembershipRequests(const Collaborators &parts)
        : m_collaborators(parts)
    {
    }

    void handleMaintenanceRequest(
        const serving::MaintenanceRequest &request, const serving::Reply &reply);
    /// Begins to remove this machine from the cluster. If the removal has already begun, reports
    /// its progress. See docs/PROTOCOL.md, Joining.
    void handleLeaveRequest(const serving::LeaveRequest &request, const serving::Reply &reply);
    /// Arranges for the services to keep running if clustd stops within the next two minutes.
    /// Refuses unless this is the cluster's only remaining machine. The protocol calls this request
    /// `let_go`.
    void handleKeepServicesOnExitRequest(const serving::Asker &asker, const serving::Reply &reply);
    /// Whether the daemon should leave its services running if it stops now.
    [[nodiscard]] bool releasesServices() const;

    /// Raises or clears the alarms `leave-unfinished` and `synchronous-differs`. Call it about once
    /// a second.
    void updateAlarms();

private:
    void beginDeparture(const serving::LeaveRequest &request,
        const serving::SwitchoverRequest &move, const serving::Reply &reply);
    void cancelDeparture(const serving::MaintenanceRequest &request, const serving::Reply &reply);
    [[nodiscard]] bool isLeavingCluster() const;
    [[nodiscard]] bool canLeaveAsLastMachine(bool isForced) const;
    [[nodiscard]] QCborMap buildLeaveReply(QCborMap approval, bool isLastMachine) const;

    Collaborators m_collaborators;
    Instant m_keepServicesRunningUntil = Instant::min();
    Instant m_syncSettingMismatchSince = kNever;
};

} // namespace clustd::node
