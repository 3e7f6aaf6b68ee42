#pragma once

#include "config/config.h"
#include "drivers/contract/finding.h"
#include "provisioning/daemon_access.h"
#include "provisioning/new_cluster.h"

/// Proposes values for the key `files`, and reports on them. Thread: main; blocks.
namespace clustd::provisioning {

/// Returns true if @p path exists on a local disk, and belongs to no package.
[[nodiscard]] bool isInstalledByHand(const QString &path);

/// Stores the files of the services, and the @p requested ones, in @p cluster. Returns the messages
/// for the user.
/// @param config the configuration so far
[[nodiscard]] QStringList addListedFiles(
    NewCluster &cluster, const QStringList &requested, const config::Config &config);

/// Returns the line to add for each driver that has files, but not the key. Also names the listed
/// paths that an earlier `init` wrote, and that are not safe to copy.
[[nodiscard]] QList<drivers::Finding> suggestListedFiles(const config::Config &config);

/// Reads the listed files now, and warns of those that cannot be read or differ on another machine.
/// @param daemon null if none is running
/// @param model the only machine to compare with
[[nodiscard]] QList<drivers::Finding> examineListedFiles(
    const config::Config &config, DaemonAccess *daemon, const std::optional<QString> &model = {});

} // namespace clustd::provisioning
