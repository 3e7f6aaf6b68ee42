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

/// Whether its vote says that it can elect itself.
[[nodiscard]] bool isOnlyVoter(const config::Config &config);

/// The cluster's; made if there is none yet.
[[nodiscard]] Result<runner::JoinKey> joinKeyOf(const config::Config &config);

[[nodiscard]] Result<void> storeJoinKey(
    const config::Config &config, const runner::JoinKey &key, const runner::Admissions &admissions);

[[nodiscard]] Result<void> writeStateFile(
    const config::Config &config, const char *name, const QByteArray &bytes);

} // namespace clustd::provisioning
