#pragma once

#include "config/config_loader.h"
#include "control/control_api.h"
#include "provisioning/driver_checks.h"

#include <QList>
#include <QString>

/// What `clustd doctor` looks at on this machine, one function a subject. Each looks and changes
/// nothing that stays. Thread: main; they block, each for a bounded time.
namespace clustd::daemon {

using drivers::Finding;
using drivers::Health;
using provisioning::examineDrivers;
using provisioning::factOf;

[[nodiscard]] QList<Finding> examineClock();
/// Whether Debian's unattended upgrades take this host down without a turn, or have failed.
[[nodiscard]] QList<Finding> examineUnattendedUpgrades();
/// Rights that the guard wants: locked memory and real-time priority.
[[nodiscard]] QList<Finding> examineRights();
/// The priority and the locked memory that the running processes really have.
[[nodiscard]] Finding examinePriorities(pid_t guard);
/// What resets this machine when nothing else stops the service, where the file asks for it.
[[nodiscard]] QList<Finding> examineLastNets(const config::Config &config);
/// The folder, its file system, and how long a durable write takes there.
[[nodiscard]] QList<Finding> examineState(const config::Config &config);
/// Whether our port is free.
[[nodiscard]] Finding examinePort(const config::Config &config, bool isDaemonUp);
/// The same, and whether the others can be reached.
[[nodiscard]] QList<Finding> examineNetwork(const config::Config &config, bool isDaemonUp,
    const std::optional<control::ClusterStatus> &status);
/// Whether each server of etcd lets this machine in and will go on doing so.
[[nodiscard]] QList<Finding> examineEtcd(const config::Config &config);
/// Certificates in files of the configuration that end soon.
[[nodiscard]] QList<Finding> examineCertificates(const config::Config &config);
/// Network mounts that the fence does not end, and mount points that are writable while unmounted.
[[nodiscard]] QList<Finding> examineMounts(const config::Config &config);
/// Which of the master's systemd units have a start gate.
[[nodiscard]] QList<Finding> examineStartGates(const config::Config &config);
/// The programs and secrets that `notify` needs.
[[nodiscard]] QList<Finding> examineNotify(const config::Config &config);
[[nodiscard]] QList<Finding> examineTiming(const config::Config &config);
/// How many of the configured voters may fail. It says nothing about their present state.
[[nodiscard]] QList<Finding> examineConfiguredQuorum(const config::Config &config);
/// Whether a smaller `failover_within` would do, or a larger one is needed, by what the running
/// daemons have seen.
[[nodiscard]] Finding examineDelays(
    const config::Config &config, const control::ClusterStatus &status);

} // namespace clustd::daemon
