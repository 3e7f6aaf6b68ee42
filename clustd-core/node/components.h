#pragma once

#include "link/refusal_reports.h"
#include "mastership/policy_loop.h"
#include "node/changes/driver_rollout.h"
#include "node/health/address_probe.h"
#include "node/health/disk_health.h"
#include "node/health/file_comparison.h"
#include "node/health/near_miss_detector.h"
#include "node/requests/request_router.h"
#include "node/state/connection_relay.h"
#include "node/state/drain_relay.h"
#include "node/state/replication_topology_sender.h"
#include "node/state/setup.h"
#include "node/state/status_sender.h"
#include "node/status/cluster_identity.h"
#include "node/status/http_front.h"
#include "node/status/reporter.h"
#include "serving/local_clients.h"

namespace clustd::node {

/// The components of one daemon, in order of construction. A component may refer to the components
/// that are declared before it.
/// Owner: Node, which connects their signals.
struct Components
{
    /// Constructs all components.
    /// @param setup the configuration and resources; the constructor moves resources out of it
    /// @param stored the election state that was read from the state directory
    Components(Setup &setup, std::optional<election::DurableState> stored, const Clock &clock,
        ConfigReloader::ApplyConfigFunction applyConfig);

    OwnMachine self;
    std::unique_ptr<storage::StateStore> store;
    Alarms alarms;
    EventLog events;
    PersistentSettings persistentSettings;
    mesh::Mesh mesh;
    /// Limits how often refused connections are logged. Otherwise a non-member that keeps retrying
    /// could push important events out of the journal.
    link::RefusalReports refusals{
        {std::chrono::minutes(1), std::chrono::minutes(10), std::chrono::hours(1)}};
    std::unique_ptr<mastership::Services> services;
    PreflightRound preflightRound;
    MasterSuitability suitability;
    ClusterIdentity identity;
    mastership::ElectionLoop election;
    mastership::PolicyLoop policy;
    Peers peers;
    DriverRollout rollout;
    ClusterChecks checks;
    MasterHistory history;
    MasterChangeTracker change;
    AvailabilityTracker lookout;
    AddressProbe probe;
    PortPreflight portPreflight;
    FileComparison fileComparison;
    ServiceFailureTracker failures;
    FailedStarts failedStarts;
    notify::Notifications notifications;
    /// Exchanges status with the other machines through etcd. Null unless etcd elects the master.
    std::unique_ptr<EtcdFleet> fleet;

    const ViewSources clusterViewSources;
    Explanations explanations;
    ClusterView clusterView;

    StatusSender sender;
    ReplicationTopologySender topology;
    ConnectionRelay connections;
    DrainRelay drains;
    DiskHealth disk;
    NearMissDetector nearMiss;
    PauseOrders pause;
    ConfigReloader file;
    RoleRequests role;
    MembershipApprovals membershipChangeApprovals;
    MembershipRequests membership;
    TurnRequests turns;
    JoinCoordinator joining;
    RequestRouter requests;
    /// Serves local clients on the Unix socket. Null if there is no Unix socket; local clients then
    /// connect over the network.
    std::unique_ptr<serving::LocalClients> localClients;
    serving::ControlServer control;
    HttpFront http;
    Reporter reporter;
};

} // namespace clustd::node
