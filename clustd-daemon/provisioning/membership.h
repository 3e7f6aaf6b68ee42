#pragma once

#include "config/config.h"
#include "runner/admissions.h"
#include "util/result.h"

/// What the state folder says of the cluster to which this machine belongs, as `init`, `join` and
/// `leave` write it. Thread: main. Errors: System.
namespace clustd::provisioning {

/// S7: from now on this machine is a cluster of its own. No daemon may run.
[[nodiscard]] Result<void> beginCluster(const config::Config &config);

/// From now on it belongs to none; the journal stays. No daemon may run.
[[nodiscard]] Result<void> forgetCluster(const config::Config &config);

/// The same, and the machine remembers that it has left: it never starts a cluster by itself (V4).
[[nodiscard]] Result<void> markAsLeft(const config::Config &config);
/// Whether recordLeft() still holds: the machine has not been taken into a cluster since.
[[nodiscard]] bool hasLeftCluster(const config::Config &config);
/// Withdraws recordLeft(), for a machine that begins or joins a cluster.
[[nodiscard]] Result<void> clearLeftMark(const config::Config &config);

/// The ids in the stored voter set, sorted. Empty if there is no valid vote.
[[nodiscard]] QStringList storedVoters(const config::Config &config);
/// Whether the stored voter set is exactly this machine.
[[nodiscard]] bool isOnlyVoter(const config::Config &config);
/// The longest promise that this machine may have given (V3), and whether it is a learner (J3).
[[nodiscard]] election::Commitment storedCommitment(const config::Config &config);

/// Stores the admission which says that this machine is gone. The daemon announces it after its
/// next reload. Errors: also Refused, if there is no join key.
[[nodiscard]] Result<void> storeDeparture(const config::Config &config);

/// The cluster's; made if there is none yet.
[[nodiscard]] Result<runner::JoinKey> joinKeyOf(const config::Config &config);

[[nodiscard]] Result<void> storeJoinKey(
    const config::Config &config, const runner::JoinKey &key, const runner::Admissions &admissions);

[[nodiscard]] Result<void> createStateDirectory(const config::Config &config);
[[nodiscard]] Result<void> writeStateFile(
    const config::Config &config, const char *name, const QByteArray &bytes);

} // namespace clustd::provisioning
