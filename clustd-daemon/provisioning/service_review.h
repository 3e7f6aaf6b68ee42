#pragma once

#include "config/config.h"
#include "drivers/contract/service_inspector.h"
#include "provisioning/unit_usage.h"
#include "util/mount_table.h"

#include <chrono>
#include <functional>

/// What `init`, `join` and `doctor` learn from the driver types that have a ServiceInspector. None
/// of it raises an alarm. Thread: main; the functions block.
namespace clustd::provisioning {

struct ServiceReview
{
    /// One warning for each driver with data that do not follow the master.
    QList<drivers::Finding> localData;
    QList<quint16> tcpPorts; ///< The ports that the services need, even if they are stopped now.
};

/// Returns an empty review on a witness.
[[nodiscard]] ServiceReview reviewServices(
    const config::Config &config, std::vector<MountEntry> mounts = readMountTable());

/// Returns the paths of @p storage that hold data which would not follow the master. Only those in
/// /var/lib, /var/spool and /srv count, and neither logs, caches nor shared storage.
[[nodiscard]] QStringList selectLocalData(const UnitStorage &storage, const config::Config &config,
    std::vector<MountEntry> mounts = readMountTable());

/// Returns whether the directory @p path holds data outside the @p shared mounts, or is empty and
/// belongs to a service's user.
[[nodiscard]] bool isDataDirectory(const QString &path, const std::vector<MountEntry> &shared);

/// Checks the health of the running services before `init` takes them over. While a service is
/// starting, it calls @p report once and waits for up to @p timeout. The default is the time until
/// Docker's first health check.
[[nodiscard]] QList<drivers::Finding> awaitServiceHealth(const config::Config &config,
    const std::function<void(const QString &)> &report,
    std::chrono::milliseconds timeout = std::chrono::seconds(30));

/// Returns the first port above clustd's own that no process, no other instance and none of the
/// services uses. Returns 0 if there is none.
[[nodiscard]] quint16 findAlternativePort(
    const config::Config &config, const ServiceReview &review);

} // namespace clustd::provisioning
