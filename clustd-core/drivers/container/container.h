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
    QString id; ///< 64 digits
    QString name; ///< "web-db-1"
    pid_t pid = 0; ///< Of its first process; 0: it does not run
    int exitCode = 0;
    QDateTime startedAt; ///< The last time; long ago: never
    QString health; ///< "starting", "healthy", "unhealthy"; empty: not known
    QString healthOutput; ///< The last line of that
    QString restartPolicy; ///< "no", "always", "unless-stopped", "on-failure"
    bool isAutoRemoved = false; ///< `--rm`
    bool isOneOff = false; ///< Of `docker compose run`, or a `pre_start` hook
    QDateTime created;
    QString project = {}; ///< The project's name, if Compose has made it
    QString folder = {}; ///< From which it did
    QString files = {}; ///< Those of that project, as Compose was told them
    QString environmentFiles = {}; ///< `--env-file`
    QString service = {}; ///< The service's name there
    bool isDeclared = true; ///< Those files still have it, be it in another profile
    std::optional<Duration> stopGracePeriod
        = {}; ///< `stop_grace_period`, where somebody has set one
    int stopSignal = SIGTERM;
    QStringList namespaceOwners = {}; ///< Ids of those whose network, or the like, it shares

    [[nodiscard]] bool isRunning() const { return pid > 0; }
};
using Containers = QList<Container>;

[[nodiscard]] QStringList idsOf(const Containers &containers);
[[nodiscard]] QString namesOf(const Containers &containers);
[[nodiscard]] Containers runningOf(Containers containers);
/// Without those of `docker compose run`.
[[nodiscard]] Containers servicesOf(Containers containers);
/// Those that run and live in what another one had before that was restarted.
[[nodiscard]] Containers withStaleNamespaces(const Containers &containers);

} // namespace clustd::drivers
