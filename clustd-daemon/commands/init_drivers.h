#pragma once

#include "arguments.h"
#include "config/config.h"
#include "provisioning/new_cluster.h"

/// Completes the drivers of `clustd init` from the state of this machine. The functions print their
/// findings and change nothing. Thread: main; blocks.
namespace clustd::daemon {

/// Replaces each alias and wrapper among the services with the units that do the work.
void resolveServiceUnits(provisioning::NewCluster &cluster);

/// Adds the services' files. Unless --no-check is given, it also adds their ports, health checks
/// and preflight commands.
/// Errors: Refused, if the services would not work at the virtual IP; Usage.
[[nodiscard]] Result<void> inspectServices(
    provisioning::NewCluster &cluster, const config::Config &config, const Arguments &arguments);

/// Reports the @p refusal to overwrite @p file. If the options name drivers, it also prints their
/// entries, so that the user can add them to that file.
[[nodiscard]] ExitCode suggestDrivers(
    const QString &file, const Error &refusal, const Arguments &arguments);

/// Fails if a unit that is to run only on the master starts Docker containers. Errors: Refused.
[[nodiscard]] Result<void> checkUnitsCanBeFenced(const provisioning::NewCluster &cluster);

/// Fails if only its stop command can end a unit that is to run only on the master, and
/// --last-resort is not given. It also fails if this machine cannot reset itself as asked. Errors:
/// Refused.
[[nodiscard]] Result<void> checkLastResort(
    const provisioning::NewCluster &cluster, const Arguments &arguments);

/// Fails if data of the units, or those in @p ofDrivers, would stay on this machine. With
/// --accept-local-data, it only names those of the units. Errors: Refused.
[[nodiscard]] Result<void> checkLocalData(const provisioning::NewCluster &cluster,
    const config::Config &config, const QList<drivers::Finding> &ofDrivers,
    const Arguments &arguments);

} // namespace clustd::daemon
