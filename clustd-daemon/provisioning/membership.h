#pragma once

#include "config/config.h"
#include "runner/admissions.h"
#include "util/result.h"

/// Reads and writes this machine's cluster membership in the state directory, for `init`, `join`
/// and `leave`. Thread: main. Errors: System.
namespace clustd::provisioning {

/// Writes the state of a new cluster in which this machine is the only voter (rule S7). The daemon
/// must not be running.
[[nodiscard]] Result<void> beginCluster(const config::Config &config);

/// Returns whether the state is still that of beginCluster(), because nobody has been elected.
[[nodiscard]] bool awaitsFirstMaster(const config::Config &config);

/// Deletes this machine's membership, but keeps the journal. The daemon must not be running.
[[nodiscard]] Result<void> removeClusterState(const config::Config &config);

/// Like removeClusterState(), but also records that this machine has left. Without that marker,
/// clustd could mistake the empty state for the first start of a new cluster (rule V4).
[[nodiscard]] Result<void> markAsLeftAndRemoveState(const config::Config &config);
/// Returns whether this machine has left its cluster (see markAsLeftAndRemoveState()) and has not
/// joined one since.
[[nodiscard]] bool hasLeftCluster(const config::Config &config);
/// Undoes markAsLeftAndRemoveState(), for a machine that creates or joins a cluster.
[[nodiscard]] Result<void> clearLeftClusterMarker(const config::Config &config);

/// Returns the stored vote with its commitment, or nothing if the file `vote` is missing or
/// invalid.
[[nodiscard]] std::optional<election::DurableState> storedState(const config::Config &config);
/// Returns the machine that wrote the file `vote`, or nothing if that file is missing or invalid.
[[nodiscard]] std::optional<NodeId> storedVoteOwner(const config::Config &config);
/// Returns whether the master has approved this machine's departure (rule J4), and the departure
/// has not been cancelled.
[[nodiscard]] bool isDepartureStored(const config::Config &config);
/// Returns the sorted ids of the voters that are stored in the state directory. The list is empty
/// if the file `vote` is missing or invalid.
[[nodiscard]] QStringList storedVoters(const config::Config &config);
/// Returns whether this machine is the only voter, according to its state directory.
[[nodiscard]] bool isOnlyVoter(const config::Config &config);
/// Reads the file `commitment` in the state directory. The file records:
/// - how long this machine must wait after a restart before it votes (rule V3);
/// - whether this machine is a learner (rule J3).
[[nodiscard]] election::Commitment readCommitmentFile(const config::Config &config);

/// Stores a signed statement that this machine has left the cluster. The daemon sends the statement
/// to the other machines after its next reload. Errors: System; Refused, if there is no join key to
/// sign with.
[[nodiscard]] Result<void> storeSignedDeparture(const config::Config &config);

/// Returns the cluster's join key, and creates one if there is none yet.
[[nodiscard]] Result<runner::JoinKey> joinKeyOf(const config::Config &config);

[[nodiscard]] Result<void> storeJoinKey(
    const config::Config &config, const runner::JoinKey &key, const runner::Admissions &admissions);

[[nodiscard]] Result<void> createStateDirectory(const config::Config &config);
[[nodiscard]] Result<void> writeStateFile(
    const config::Config &config, const char *name, const QByteArray &bytes);

} // namespace clustd::provisioning
