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
    QDateTime startedAt; ///< Time of the last start; far in the past if it was never started.
    QString health; ///< "starting", "healthy" or "unhealthy"; empty if unknown.
    QString healthOutput; ///< The last line that the health check printed.
    QString restartPolicy; ///< "no", "always", "unless-stopped", "on-failure"
    bool isAutoRemoved = false; ///< True if the container was created with `--rm`.
    /// True for a container of `docker compose run` or of a `pre_start` hook.
    bool isOneOff = false;
    QDateTime created;
    QString project = {}; ///< Name of the Compose project, if Compose created the container.
    QString folder = {}; ///< The directory in which Compose was run.
    QString files = {}; ///< The project's Compose files, separated by commas.
    QString environmentFiles = {}; ///< The values of `--env-file`, separated by commas.
    QString service = {}; ///< Name of the Compose service.
    /// True if the Compose files still declare the service, in any profile.
    bool isDeclared = true;
    std::optional<Duration> stopGracePeriod = {}; ///< `stop_grace_period`, if it is set.
    int stopSignal = SIGTERM;
    /// IDs of the containers whose network, IPC or PID namespace this container shares.
    QStringList namespaceOwners = {};

    [[nodiscard]] bool isRunning() const { return pid > 0; }
};
using Containers = QList<Container>;

[[nodiscard]] QStringList idsOf(const Containers &containers);
[[nodiscard]] QString namesOf(const Containers &containers);
[[nodiscard]] Containers runningOf(Containers containers);
/// Returns @p containers without the one-off containers, such as those of `docker compose run`.
[[nodiscard]] Containers servicesOf(Containers containers);
/// Returns the running containers that share a namespace with a container that has restarted since
/// they started. They still use the namespace of its previous run.
[[nodiscard]] Containers withStaleNamespaces(const Containers &containers);

} // namespace clustd::drivers
