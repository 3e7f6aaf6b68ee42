#pragma once

#include "config/config_loader.h"
#include "control/control_api.h"
#include "provisioning/unfinished.h"

#include <functional>
#include <vector>

/// Brings one configuration to all machines or to none: the coordinating side of `clustd apply`.
/// FileChange is the side of each machine. Thread: main; all functions block.
namespace clustd::provisioning {

/// A machine that gets the file.
struct RolloutTarget
{
    QString name;
    QUrl uri = {}; ///< Empty for this machine
    bool isConnected = true; ///< The local daemon has a link to that machine
    /// Sends a request to the machine's FileChange. Errors: System, if the reply was lost.
    std::function<Result<QJsonObject>(const QJsonObject &)> ask = {};
};

/// Returns the machines of the running cluster that @p proposed still lists, in the order in which
/// they reload: the other followers, this machine, and the master last. Their addresses come from
/// @p proposed. With etcd the file lists no machines, so the user must confirm those of @p status.
[[nodiscard]] std::vector<RolloutTarget> rolloutTargets(const config::Config &proposed,
    const control::ClusterStatus &status, const QStringList &excluded);

/// Builds the `check` request for @p loaded, without changing anything. Errors: Refused.
[[nodiscard]] Result<QJsonObject> rolloutOffer(
    const config::Loaded &loaded, bool renewsJoinKey = false);

struct RolloutCheck
{
    /// Each distinct change. A change that affects only some machines names them.
    QStringList changes;
    QList<Error> refusals;
    /// The current file of the last remote machine that was checked, in base64. May be empty.
    QString previous;
    QStringList changedKeys; ///< The configuration keys that change on any machine.
};
[[nodiscard]] RolloutCheck checkRollout(
    const std::vector<RolloutTarget> &targets, const QJsonObject &offer);

/// Installs the checked file on one machine after the other. If one refuses it, the others get
/// their previous file back. Errors: Refused, if all machines are as before; Timeout, if they may
/// differ, and then @p record stays.
[[nodiscard]] Result<void> runRollout(
    const std::vector<RolloutTarget> &targets, const RolloutCheck &check, Unfinished &record);

} // namespace clustd::provisioning
