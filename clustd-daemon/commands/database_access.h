#pragma once

#include "arguments.h"
#include "commands/questions.h"
#include "config/config.h"
#include "provisioning/new_cluster.h"

/// Keeps `init` and `join` from opening a database to clients that its administrator has kept out.
/// Thread: main; the functions block.
namespace clustd::daemon {

/// Returns the options that give the consent which reviewDatabaseAccess() asks for.
[[nodiscard]] QList<QCommandLineOption> databaseAccessOptions();

/// Adds the addresses to which the database of @p config is restricted to @p cluster, unless
/// @p arguments lift the restriction.
void keepDatabaseAddresses(
    provisioning::NewCluster &cluster, const config::Config &config, const Arguments &arguments);

/// What a machine knows about the database of the cluster that it enters.
struct ClusterDatabase
{
    bool isNewCluster = false;
    QStringList peers = {};
    QStringList accessRules = {};
};

/// Prints how clustd will expose the database, and obtains the consent that this needs. Changes
/// nothing. Errors: Refused, without consent or if replicas or clients could not connect.
[[nodiscard]] Result<void> reviewDatabaseAccess(const config::Config &config,
    const ClusterDatabase &cluster, const Arguments &arguments, Questions &questions);

} // namespace clustd::daemon
