#pragma once

#include "commands/questions.h"
#include "provisioning/new_cluster.h"

namespace clustd::daemon {

/// What the command line of `clustd init` says, and what a person answers for the rest; without
/// name, state folder and secret. Thread: main; blocks. Errors: Usage, Refused.
/// @param port where an address has none
[[nodiscard]] Result<provisioning::NewCluster> readNewCluster(
    const Arguments &arguments, Questions &questions, int port);

/// Only what the command line says. It asks nothing and fills in no defaults. Errors: Usage.
[[nodiscard]] Result<provisioning::NewCluster> readRequestedCluster(
    const Arguments &arguments, int port);

/// The machine that --address names; empty without that option. Errors: Usage.
[[nodiscard]] Result<provisioning::Member> readRequestedMember(
    const Arguments &arguments, int port);

/// This machine as @p text names it, with the host's name where that has no id. Errors: Usage,
/// Refused.
[[nodiscard]] Result<provisioning::Member> readOwnMember(const QString &text, int port);

} // namespace clustd::daemon
