#pragma once

#include "commands/questions.h"
#include "provisioning/new_cluster.h"

namespace clustd::daemon {

/// Builds the new cluster from the options of `clustd init`, and asks the user for missing values.
/// The caller fills in the name, the state directory and the secret. Thread: main; blocks. Errors:
/// Usage, Refused.
/// @param port The port to use for addresses that the user gave without a port.
[[nodiscard]] Result<provisioning::NewCluster> readNewCluster(
    const Arguments &arguments, Questions &questions, int port);

/// Builds the cluster description from the command-line options alone. It neither asks the user nor
/// fills in defaults. Errors: Usage.
[[nodiscard]] Result<provisioning::NewCluster> readRequestedCluster(
    const Arguments &arguments, int port);

/// Validates the virtual IPs, resolves the units and lets driver types inspect their services.
/// Errors: Config.
[[nodiscard]] Result<void> detectDriverSettings(provisioning::NewCluster &cluster);

/// Chooses the interface of each virtual IP, and converts keepalived's settings for it. This
/// machine's address must be known. Errors: Usage.
[[nodiscard]] Result<void> chooseInterfaces(
    provisioning::NewCluster &cluster, const Arguments &arguments);

/// Returns the machine that --address names. If the option is not given, returns an empty Member.
/// Errors: Usage.
[[nodiscard]] Result<provisioning::Member> readRequestedMember(
    const Arguments &arguments, int port);

/// Parses @p text as the address of this machine. The id defaults to the host name. Errors: Usage,
/// Refused.
[[nodiscard]] Result<provisioning::Member> readOwnMember(const QString &text, int port);

} // namespace clustd::daemon
