#pragma once

#include "config/config.h"
#include "provisioning/new_cluster.h"

#include <QStringList>

/// Compares an existing configuration with what `init` or `join` is asked to set up. Each
/// difference is one sentence. Only the requested settings are compared, so the configuration may
/// have additional machines, drivers and keys. Thread: main; no I/O.
namespace clustd::provisioning {

/// Lists how this machine's id and address in @p config differ from those in @p self. An id or
/// address that is empty in @p self is not compared.
[[nodiscard]] QStringList differencesFrom(const Member &self, const config::Config &config);
/// Lists how @p config differs from the requested @p cluster. The network interface is compared
/// only if the request names one.
[[nodiscard]] QStringList differencesFrom(const NewCluster &cluster, const config::Config &config);

} // namespace clustd::provisioning
