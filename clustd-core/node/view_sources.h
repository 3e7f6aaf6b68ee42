#pragma once

#include "mastership/policy_loop.h"
#include "node/address_probe.h"
#include "node/alarms.h"
#include "node/availability_tracker.h"
#include "node/cluster_checks.h"
#include "node/driver_rollout.h"
#include "node/etcd_fleet.h"
#include "node/master_history.h"
#include "node/master_suitability.h"
#include "node/peers.h"
#include "node/persistent_settings.h"
#include "node/port_preflight.h"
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
