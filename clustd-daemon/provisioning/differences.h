#pragma once

#include "config/config.h"
#include "provisioning/new_cluster.h"

#include <QStringList>

/// Compares an existing configuration with what `init` or `join` is asked to set up. Each
/// difference is one sentence. Only the requested settings are compared, so the configuration may
/// have additional machines, drivers and keys. Thread: main; no I/O.
namespace clustd::provisioning {

/// @param self an empty id or address matches any
[[nodiscard]] QStringList differencesFrom(const Member &self, const config::Config &config);
/// @param cluster an empty interface matches any
[[nodiscard]] QStringList differencesFrom(const NewCluster &cluster, const config::Config &config);

} // namespace clustd::provisioning
