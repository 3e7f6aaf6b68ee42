#pragma once

#include "util/instant.h"

#include <QByteArray>
#include <QDateTime>
#include <QList>
#include <QString>
#include <QStringList>

#include <csignal>
#include <optional>

#include <sys/types.h>

namespace clustd::drivers {

/// One container, as `docker inspect` describes it.
struct Container
{
    QString id; ///< The full ID: 64 hexadecimal digits.
    QString name; ///< For example "web-db-1".
    pid_t pid = 0; ///< PID of the container's init process; 0 if it is not running.
    int exitCode = 0;
    /// When the container was last started. The time is far in the past if it was never started.
    QDateTime startedAt;
    /// The result of Docker's health check: "starting", "healthy" or "unhealthy". Empty if unknown.
    QString healthStatus;
    QString healthCheckOutput; ///< The last line that the health check printed.
    QDateTime healthCheckStartedAt; ///< When the last completed health check began.
    /// Docker's restart policy for the container: "no", "always", "unless-stopped" or "on-failure".
    QString restartPolicy;
    bool isAutoRemoved = false; ///< True if the container was created with `--rm`.
    /// True if the container was created for a single task, by `docker compose run` or by a
    /// `pre_start` hook.
    bool isOneOff = false;
    QDateTime createdAt;
    QString composeProject = {}; ///< Name of the Compose project, if Compose created the container.
    QString composeWorkingDirectory = {}; ///< The directory in which Compose was run.
    QString composeFiles = {}; ///< The project's Compose files, separated by commas.
    QString composeEnvFiles = {}; ///< The values of `--env-file`, separated by commas.
    QString composeService = {}; ///< Name of the Compose service.
    /// True if the Compose files still declare this container's service, in any profile.
    bool isDeclaredInComposeFiles = true;
    /// The time that the container gets to stop before it is killed (`stop_grace_period`), if set.
    std::optional<Duration> stopGracePeriod = {};
    int stopSignal = SIGTERM;
    /// IDs of the containers whose network, IPC or PID namespace this container shares.
    QStringList namespaceOwnerContainerIds = {};

    [[nodiscard]] bool isRunning() const { return pid > 0; }
};
using Containers = QList<Container>;

[[nodiscard]] QStringList idsOf(const Containers &containers);
[[nodiscard]] QString joinContainerNames(const Containers &containers);
[[nodiscard]] Containers runningContainersOf(Containers containers);
/// Returns @p containers without the one-off containers, such as those of `docker compose run`.
[[nodiscard]] Containers withoutOneOffContainers(Containers containers);
/// Returns the running containers that are attached to an outdated namespace. This happens when a
/// container shares another container's namespace, and that other container restarts.
[[nodiscard]] Containers containersWithStaleNamespaces(const Containers &containers);

} // namespace clustd::drivers
