#pragma once

#include "util/instant.h"

#include <QByteArray>
#include <QDateTime>
#include <QList>
#include <QMap>
#include <QSet>
#include <QString>
#include <QStringList>

#include <csignal>
#include <functional>
#include <optional>

#include <sys/types.h>

namespace clustd::drivers {

/// Where and how Compose declared a container, according to its labels.
struct ComposeSource
{
    QString project; ///< Empty unless Compose created the container.
    QString directory; ///< The directory in which Compose was run.
    QString files; ///< The project's Compose files, separated by commas.
    QString envFiles; ///< The values of `--env-file`, separated by commas.
    QMap<QString, QString> dependsOn; ///< The condition for each service in `depends_on`.
    QString configHash; ///< Compose's hash of the service, with the values of its variables.
    bool isDeclared = true; ///< The files still declare the service, in any profile.
};

/// What the Compose files say about a service.
struct DeclaredService
{
    int replicas = 1; ///< The number of containers that `docker compose up` would start.
    QString restartPolicy = {}; ///< Empty if the files ask for no restart.
    bool isJob = false; ///< Another service waits until this one has completed successfully.
};
using DeclaredServices = QMap<QString, DeclaredService>; ///< By service name.

/// One container, as `docker inspect` describes it.
struct Container
{
    QString id; ///< The full ID: 64 hexadecimal digits.
    QString name; ///< For example "web-db-1".
    pid_t pid = 0; ///< PID of the container's init process; 0 if it is not running.
    int exitCode = 0;
    bool isPaused = false;
    bool wasToldToStop = false; ///< A Docker command has signalled it since its last start.
    QDateTime startedAt; ///< Invalid if the container was never started.
    /// The result of Docker's health check: "starting", "healthy" or "unhealthy". Empty if unknown.
    QString healthStatus;
    QString healthCheckOutput; ///< The last line that the health check printed.
    QDateTime healthCheckStartedAt; ///< When the last completed health check began.
    /// The last completed health check has failed. Docker remembers this across a restart.
    bool hasLastHealthCheckFailed = false;
    /// Docker's restart policy for the container: "no", "always", "unless-stopped" or "on-failure".
    QString restartPolicy;
    /// The policy in the Compose files, or else the container's own before clustd disabled it.
    QString originalRestartPolicy = {};
    bool isJob = false; ///< See DeclaredService::isJob.
    bool isAutoRemoved = false; ///< True if the container was created with `--rm`.
    /// True if the container was created for a single task, by `docker compose run` or by a
    /// `pre_start` hook.
    bool isOneOff = false;
    QDateTime createdAt;
    QString composeService = {}; ///< Name of the Compose service.
    ComposeSource source = {};
    /// The time that the container gets to stop before it is killed (`stop_grace_period`), if set.
    std::optional<Duration> stopGracePeriod = {};
    int stopSignal = SIGTERM;
    /// IDs of the containers whose network, IPC or PID namespace this container shares.
    QStringList namespaceOwnerContainerIds = {};

    [[nodiscard]] bool isRunning() const { return pid > 0; }
    [[nodiscard]] bool isRestartedByDocker() const { return restartPolicy != u"no"; }
    [[nodiscard]] bool isPermanent() const
    {
        return originalRestartPolicy == u"always" || originalRestartPolicy == u"unless-stopped";
    }
    /// Unlike the status "unhealthy", this outlasts a restart of the container.
    [[nodiscard]] bool failsHealthCheck() const
    {
        return hasLastHealthCheckFailed && healthStatus != u"healthy";
    }
    /// Returns true for a one-shot service that has done its work.
    [[nodiscard]] bool hasFinished() const
    {
        return startedAt.isValid() && !isRunning() && exitCode == 0 && !isPermanent()
            && (isJob || !wasToldToStop);
    }
};
using Containers = QList<Container>;

[[nodiscard]] Containers containersWhere(
    const Containers &containers, const std::function<bool(const Container &)> &isWanted);
/// Returns the containers of a Compose service, without one-off containers.
[[nodiscard]] Containers containersOf(const Containers &containers, const QString &service);
/// Returns a container with an empty ID if there is none with this one.
[[nodiscard]] Container containerWithId(const Containers &containers, const QString &id);
[[nodiscard]] QSet<QString> idSet(const QStringList &ids);
[[nodiscard]] QStringList idsOf(const Containers &containers);
[[nodiscard]] QString joinContainerNames(const Containers &containers);
[[nodiscard]] Containers runningContainersOf(Containers containers);
/// Returns @p containers without the one-off containers, such as those of `docker compose run`.
[[nodiscard]] Containers withoutOneOffContainers(Containers containers);
/// Returns the running containers that are attached to an outdated namespace. This happens when a
/// container shares another container's namespace, and that other container restarts. One-off
/// containers are omitted, because a restart would run their command again.
[[nodiscard]] Containers containersWithStaleNamespaces(const Containers &containers);

} // namespace clustd::drivers
