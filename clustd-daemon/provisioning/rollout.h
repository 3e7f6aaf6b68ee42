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
    bool isConnected = true; ///< The daemon of this machine has a link to it
    /// Passes a question to its FileChange. Errors: System, if the answer was lost.
    std::function<Result<QJsonObject>(const QJsonObject &)> ask = {};
};

/// The machines of the running cluster that @p fresh still lists, in the order in which they
/// reload: the other followers, this machine, and the master last. Their addresses come from
/// @p fresh. With etcd it lists none, so a person must confirm those of @p status.
[[nodiscard]] std::vector<RolloutTarget> rolloutTargets(const config::Config &proposed,
    const control::ClusterStatus &status, const QStringList &excluded);

/// The `check` question for @p loaded. Changes nothing. Errors: Refused.
[[nodiscard]] Result<QJsonObject> rolloutOffer(
    const config::Loaded &loaded, bool renewsJoinKey = false);

struct RolloutCheck
{
    QStringList changes; ///< Each once, with the machines if it does not apply to all
    QList<Error> refusals;
    QString previous; ///< The present file of the last other machine, in base64; may be empty
};
[[nodiscard]] RolloutCheck checkRollout(
    const std::vector<RolloutTarget> &targets, const QJsonObject &offer);

/// Installs the checked file on one machine after the other. If one refuses it, the others get
/// their previous file back. Errors: Refused, if all machines are as before; Timeout, if they may
/// differ, and then @p record stays.
[[nodiscard]] Result<void> runRollout(
    const std::vector<RolloutTarget> &targets, const RolloutCheck &check, Unfinished &record);

} // namespace clustd::provisioning
