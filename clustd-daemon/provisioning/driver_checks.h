#pragma once

#include "config/config.h"
#include "drivers/contract/finding.h"

#include <QList>

/// Preflight checks of the drivers on this host. Thread: main; each blocks for a bounded time.
namespace clustd::provisioning {

using drivers::Finding;
using drivers::Health;

/// Returns the text of @p finding, followed by the output of the program that the check ran. That
/// output may contain secrets, so show it only to users who may read the configuration.
[[nodiscard]] QString factOf(const Finding &finding);

/// Runs the preflight checks of all drivers on this machine. A witness has only the checks with
/// `on_witness`.
[[nodiscard]] QList<Finding> examineDrivers(const config::Config &config);

/// Returns a warning for each gated part of a systemd unit that nothing starts on the master.
/// examineDrivers() includes these warnings.
[[nodiscard]] QList<Finding> examineUnitParts(const config::Config &config);

/// Returns a warning for each virtual IP whose network interface does not carry the heartbeats.
[[nodiscard]] QList<Finding> examineHeartbeatInterface(const config::Config &config);

/// Returns the hosts of the other machines that are not witnesses.
[[nodiscard]] QStringList dataPeersOf(const config::Config &config);
/// Returns LocalData::examineExposure() for this machine's database, if it has one.
[[nodiscard]] QList<Finding> examineDatabaseExposure(
    const config::Config &config, const QStringList &peers, bool isNewCluster = false);

} // namespace clustd::provisioning
