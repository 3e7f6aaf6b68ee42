#pragma once

#include "mastership/policy_loop.h"
#include "node/changes/driver_rollout.h"
#include "node/health/address_probe.h"
#include "node/health/cluster_checks.h"
#include "node/health/port_preflight.h"
#include "node/state/alarms.h"
#include "node/state/etcd_fleet.h"
#include "node/state/master_history.h"
#include "node/state/master_suitability.h"
#include "node/state/peers.h"
#include "node/state/persistent_settings.h"
#include "node/status/availability_tracker.h"
#include "notify/notifications.h"

#include <memory>

namespace clustd::node {

/// Read-only references to the components from which the status and the explanations are built.
struct ViewSources
{
    const OwnMachine &self;
    const mesh::Mesh &mesh;
    const Peers &peers;
    const mastership::ElectionLoop &election;
    const mastership::PolicyLoop &policy;
    const mastership::Services &services;
    const PersistentSettings &settings;
    const MasterSuitability &suitability;
    const MasterHistory &masterHistory;
    const AvailabilityTracker &lookout;
    const Alarms &alarms;
    const notify::Notifications &notifications;
    const storage::Journal &journal;
    /// Exchanges status with the other machines through etcd. Null unless etcd elects the master.
    const std::unique_ptr<EtcdFleet> &fleet;
    const AddressProbe &virtualIpProbe;
    const DriverRollout &rollout;
    const ClusterChecks &checks;
    const PortPreflight &portPreflight;
};

} // namespace clustd::node
