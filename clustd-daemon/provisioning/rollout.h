#pragma once

#include "config/config_loader.h"
#include "control/control_api.h"
#include "provisioning/unfinished.h"

#include <functional>
#include <vector>

/// Coordinates `clustd apply`, which installs a configuration on all machines or on none.
/// ConfigApplySession performs the steps on each machine. Thread: main; all functions block.
namespace clustd::provisioning {

/// A machine on which `clustd apply` installs the new configuration.
struct RolloutTarget
{
    QString machineName;
    /// The machine's address. Empty if the target is the local machine.
    QUrl uri = {};
    bool isConnectedToLocalDaemon = true; ///< The local daemon has a link to that machine
    /// Sends a request to the machine's ConfigApplySession. Errors: System, if the reply was lost.
    std::function<Result<QJsonObject>(const QJsonObject &)> sendRequest = {};
};

/// Returns the machines to update: the members of the running cluster that are still listed in the
/// new configuration @p proposed. They are in update order: this machine comes after the other
/// followers, and the master comes last.
/// The addresses come from @p proposed. With etcd they come from @p status, because the file lists
/// no machines. The user must then confirm them, because the status is not trusted.
[[nodiscard]] std::vector<RolloutTarget> listRolloutTargets(const config::Config &proposed,
    const control::ClusterStatus &status, const QStringList &excluded);

/// Builds the request that asks each machine to validate the new configuration @p loaded. This
/// function changes nothing. Errors: Refused.
[[nodiscard]] Result<QJsonObject> buildRolloutCheckRequest(
    const config::Loaded &loaded, bool renewsJoinKey = false);

struct RolloutCheckResult
{
    /// One line of text per configuration change. If a change affects only some machines, its line
    /// names those machines.
    QStringList changeDescriptions;
    QList<Error> refusals;
    /// The current configuration file of one of the other machines, in base64. May be empty. It is
    /// used to roll back this machine if the user edited the local file in place, which overwrote
    /// the previous text.
    QString previousConfigBase64;
    QStringList changedConfigKeys; ///< The configuration keys that change on any machine.
};
[[nodiscard]] RolloutCheckResult validateConfigOnTargets(
    const std::vector<RolloutTarget> &targets, const QJsonObject &offer);

/// Installs the validated configuration on one machine at a time. If a machine refuses it, the
/// machines that were already updated get their previous file back.
/// Errors: Refused means that all machines have their previous configuration. Timeout means that
/// their configurations may differ; @p record is then kept to mark the command as unfinished.
[[nodiscard]] Result<void> runRollout(
    const std::vector<RolloutTarget> &targets, const RolloutCheckResult &check, Unfinished &record);

} // namespace clustd::provisioning
