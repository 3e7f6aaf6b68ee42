#pragma once

#include "node/changes/config_reloader.h"
#include "node/changes/join_coordinator.h"
#include "node/changes/pause_orders.h"
#include "node/health/failed_starts.h"
#include "node/health/port_probe.h"
#include "node/requests/membership_requests.h"
#include "node/requests/role_requests.h"
#include "node/requests/turn_requests.h"
#include "node/status/cluster_view.h"

namespace clustd::node {

/// Routes each client request to the component that handles it. The control server has already
/// checked the client's role and the format of the request. Thread: the cluster thread.
class RequestRouter final : public serving::ControlBackend
{
public:
    struct Collaborators
    {
        const ViewSources &viewSources;
        const ClusterView &clusterView;
        const Explanations &explanations;
        EventLog &events;
        RoleRequests &roleRequests;
        PauseOrders &clusterPauseRequests;
        ConfigReloader &configReloader;
        JoinCoordinator &joinCoordinator;
        notify::Notifications &notifications;
        mastership::Services &services;
        MembershipApprovals &approvals;
        MembershipRequests &membershipRequests;
        TurnRequests &turns;
        FailedStarts &failedStarts;
    };
    /// All references must outlive this object.
    explicit RequestRouter(const Collaborators &parts)
        : m_collaborators(parts)
    {
    }

    /// The request `shut_down` calls @p announce.
    void onShutdown(std::function<void()> announce) { m_announceShutdown = std::move(announce); }

    [[nodiscard]] bool counts(const election::NodeIncarnation &machine) const override
    {
        return m_collaborators.viewSources.peers.counts(machine);
    }
    [[nodiscard]] control::ClusterStatus status() const override
    {
        control::ClusterStatus now = m_collaborators.clusterView.status();
        m_collaborators.turns.showClaim(now);
        return now;
    }
    [[nodiscard]] quint64 clusterNumber() const override
    {
        return m_collaborators.approvals.clusterNumber();
    }
    [[nodiscard]] std::vector<control::LinkRow> links() const override
    {
        return m_collaborators.clusterView.links();
    }
    [[nodiscard]] storage::Journal &journal() override { return m_collaborators.events.journal(); }
    [[nodiscard]] QStringList explain(std::optional<quint64> seq) const override
    {
        return m_collaborators.explanations.explain(seq, status());
    }
    [[nodiscard]] WhatIf whatIf(const QStringList &down) const override
    {
        return m_collaborators.explanations.whatIf(down, status());
    }
    bool askElsewhere(const QString &machine, const wire::Request &request,
        const serving::Asker &asker, std::chrono::milliseconds timeout,
        const serving::Reply &reply) override
    {
        EtcdFleet *fleet = m_collaborators.viewSources.fleet.get();
        return fleet != nullptr && fleet->ask(machine, request, asker, timeout, reply);
    }

    void switchover(const serving::SwitchoverRequest &request, serving::Reply reply) override
    {
        m_collaborators.roleRequests.handleSwitchover(request, std::move(reply));
    }
    void maintenance(const serving::MaintenanceRequest &request, serving::Reply reply) override
    {
        m_collaborators.turns.handleMaintenance(request, reply);
    }
    void claimTurn(const serving::TurnRequest &request, const serving::Reply &reply) override
    {
        m_collaborators.turns.handleClaim(request, reply);
    }
    [[nodiscard]] bool freeTurn(const QString &machine, const serving::Reply &reply) override
    {
        return m_collaborators.turns.freeTurn(machine, reply);
    }
    void leave(const serving::LeaveRequest &request, const serving::Reply &reply) override;
    void approve(const serving::ApprovalRequest &request, const serving::Reply &reply) override
    {
        m_collaborators.approvals.decideAsMaster(request, reply);
    }
    void adopt(const QStringList &ids, const serving::Asker &asker, serving::Reply reply) override
    {
        m_collaborators.roleRequests.handleDeclareMachinesLost(ids, asker, reply);
    }
    void pause(const serving::PauseRequest &request, serving::Reply reply) override
    {
        m_collaborators.clusterPauseRequests.pause(request, std::move(reply));
    }
    void resume(const serving::Asker &asker, serving::Reply reply) override
    {
        m_collaborators.clusterPauseRequests.resume(asker, std::move(reply));
    }
    void rebuild(
        bool acceptsDowntime, const serving::Asker &asker, const serving::Reply &reply) override;
    [[nodiscard]] bool takesOrder(const QString &name) const override;
    void order(
        const QString &name, const serving::Asker &asker, const serving::Reply &reply) override;
    void reload(bool dryRun, const serving::Asker &asker, serving::Reply reply) override;
    void testNotify(serving::Reply reply) override;
    void invite(
        const serving::Invited &invited, const serving::Asker &asker, serving::Reply reply) override
    {
        m_collaborators.joinCoordinator.handleInviteRequest(invited, asker, reply);
    }
    void join(
        const QString &invitation, const serving::Joiner &joiner, serving::Reply reply) override
    {
        m_collaborators.joinCoordinator.handleJoinRequest(invitation, joiner, status(), reply);
    }

private:
    Collaborators m_collaborators;
    PortProbe m_portProbe;
    std::function<void()> m_announceShutdown;
};

} // namespace clustd::node
