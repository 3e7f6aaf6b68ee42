#pragma once

#include "config/config.h"
#include "runner/admissions.h"
#include "util/result.h"

/// Reads and writes this machine's cluster membership in the state directory, for `init`, `join`
/// and `leave`. Thread: main. Errors: System.
namespace clustd::provisioning {

/// Makes this machine a cluster with a single voter (rule S7). The daemon must not be running.
[[nodiscard]] Result<void> beginCluster(const config::Config &config);

/// Deletes this machine's membership, but keeps the journal. The daemon must not be running.
[[nodiscard]] Result<void> forgetCluster(const config::Config &config);

/// Like forgetCluster(), but also records that this machine has left, so that it never starts a
/// cluster by itself (rule V4).
[[nodiscard]] Result<void> markAsLeft(const config::Config &config);
/// Whether markAsLeft() was called, and this machine has not joined a cluster since.
[[nodiscard]] bool hasLeftCluster(const config::Config &config);
/// Undoes markAsLeft(), for a machine that creates or joins a cluster.
[[nodiscard]] Result<void> clearLeftMark(const config::Config &config);

/// The ids in the stored voter set, sorted. Empty if there is no valid vote.
[[nodiscard]] QStringList storedVoters(const config::Config &config);
/// Whether the stored voter set is exactly this machine.
[[nodiscard]] bool isOnlyVoter(const config::Config &config);
/// The longest promise that this machine may have given (V3), and whether it is a learner (J3).
[[nodiscard]] election::Commitment storedCommitment(const config::Config &config);

/// Stores a signed admission that removes this machine from the cluster. The daemon announces it
/// after its next reload. Errors: also Refused, if there is no join key.
[[nodiscard]] Result<void> storeDeparture(const config::Config &config);

/// Returns the cluster's join key, and creates one if there is none yet.
[[nodiscard]] Result<runner::JoinKey> joinKeyOf(const config::Config &config);

[[nodiscard]] Result<void> storeJoinKey(
    const config::Config &config, const runner::JoinKey &key, const runner::Admissions &admissions);

[[nodiscard]] Result<void> createStateDirectory(const config::Config &config);
[[nodiscard]] Result<void> writeStateFile(
    const config::Config &config, const char *name, const QByteArray &bytes);

} // namespace clustd::provisioning
