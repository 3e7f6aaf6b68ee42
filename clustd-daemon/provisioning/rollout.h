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
    /// Sends a request to the machine's ConfigApplySession and returns the reply. Fails with
    /// ErrorCode::System if the reply is lost.
    std::function<Result<QJsonObject>(const QJsonObject &)> sendRequest = {};
};

/// Returns the cluster members to update, in this order: remote followers, this machine, the
/// master. A remote machine is omitted if it is in @p excluded or missing from @p proposed.
///
/// With etcd, @p proposed lists no machines, so the members and their addresses come from @p status
/// instead. The caller must ask the user to confirm those addresses: they come from the
/// unprivileged daemon, and the cluster secret will be sent to them.
[[nodiscard]] std::vector<RolloutTarget> listRolloutTargets(const config::Config &proposed,
    const control::ClusterStatus &status, const QStringList &excluded);

/// Refuses to remove a database's master, and any machine with data while there is no master (J7).
/// That machine stays a voter and may have the newest data, but no replica would follow it. Errors:
/// Refused.
[[nodiscard]] Result<void> checkRemovalsHaveMaster(
    const config::Config &proposed, const control::ClusterStatus &status);

/// Builds the request that asks each machine to validate the new configuration @p loaded. This
/// function changes nothing. Errors: Refused.
[[nodiscard]] Result<QJsonObject> buildConfigValidationRequest(
    const config::Loaded &loaded, bool renewsJoinKey = false);

struct ConfigValidationResult
{
    /// One line of text per configuration change. If a change affects only some machines, its line
    /// names those machines.
    QStringList changeDescriptions;
    QList<Error> refusals;
    /// The old configuration file in base64, for rolling back this machine. If the user edited the
    /// local file in place, its old text is lost, so this copy is fetched from another machine.
    /// Empty if no other machine supplied one.
    QString previousConfigBase64;
    QStringList changedConfigKeys; ///< The configuration keys that change on any machine.
};
[[nodiscard]] ConfigValidationResult validateConfigOnTargets(
    const std::vector<RolloutTarget> &targets, const QJsonObject &offer);

/// Installs the validated configuration on one machine at a time. If a machine refuses it, the
/// machines that were already updated get their previous file back.
/// Errors: Refused means that all machines have their previous configuration. Timeout means that
/// their configurations may differ; @p record is then kept to mark the command as unfinished.
[[nodiscard]] Result<void> runRollout(const std::vector<RolloutTarget> &targets,
    const ConfigValidationResult &check, Unfinished &record);

} // namespace clustd::provisioning
