#pragma once

#include "drivers/container/container.h"
#include "drivers/container/container_needs.h"
#include "drivers/container/container_settings.h"
#include "drivers/container/docker_command.h"
#include "drivers/contract/pending_action.h"
#include "util/instant.h"
#include "util/result.h"

#include <QObject>
#include <QSet>
#include <QTimer>

#include <algorithm>
#include <functional>

namespace clustd::drivers {

/// Manages the containers of one driver by running Docker and Compose commands.
///
/// Thread: the driver chain's thread. Owner: QObject parent.
/// Errors: ErrorCode::System, with the output line that gives the reason. Each callback is called
/// once, from the event loop, and never after cancel().
class Docker : public QObject
{
    Q_OBJECT
public:
    using ResultCallback = std::function<void(const Result<void> &)>;
    using ListCallback = std::function<void(const Result<Containers> &)>;
    using DescribeCallback = std::function<void(const Result<QList<ContainerRequirements>> &)>;
    enum class ImagePolicy {
        PullOrBuild, ///< Missing images are pulled or built.
        LocalOnly
    };

    explicit Docker(const ContainerSettings &settings, QObject *parent = nullptr);

    /// Sets how long the engine may take to answer a query: `timeouts.check`, but at least 5 s.
    void setTimeout(Duration check) { m_replyTimeout = std::max(check, kReplyTimeoutMin); }
    [[nodiscard]] Duration timeout() const { return m_replyTimeout; }

    /// Whether askComposeVersion() should be called before containers are created or started.
    [[nodiscard]] bool needsComposeVersion() const;
    /// Asks a stand-alone `docker-compose` for its version; see hasCompose2().
    void askComposeVersion(const ResultCallback &then);

    /// Lists the driver's containers, running or not, in order of creation, which follows
    /// `depends_on`.
    /// @param known IDs from an earlier list. Such a container belongs to the driver while it runs,
    /// even if it or its project was renamed.
    void list(const QStringList &known, const ListCallback &then);
    /// Finds the Compose options with which the project's existing containers were created. The
    /// result is empty if the default files suffice.
    void findOptions(const std::function<void(const QStringList &)> &then);
    /// Creates the project's missing containers, and leaves existing ones unchanged.
    void create(ImagePolicy images, Duration timeout, const ResultCallback &then);
    void describe(const Containers &containers, Duration timeout, const DescribeCallback &then);
    /// Reconnects stopped containers to networks that were removed, creating the networks again
    /// where possible.
    void reconnectNetworks(
        const Containers &containers, Duration timeout, const std::function<void()> &then);
    /// Compose 1 creates a container with `network_mode: service:X` on the default network unless X
    /// runs. This function starts X and recreates such containers. @p then receives whether there
    /// were any.
    void joinServiceNetworks(const Containers &containers, Duration timeout,
        const std::function<void(const Result<bool> &)> &then);
    /// Starts the stopped containers in dependency order. For a project, starts only the services
    /// that `docker compose start` selects.
    void start(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Starts containers of a project that `docker compose start` would skip.
    void startExplicitly(
        const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Starts one container that has exited.
    void startExited(const Container &container, Duration timeout, const ResultCallback &then);
    /// Restarts running containers.
    void restart(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Stops @p containers in reverse dependency order, giving each its own grace period.
    void stop(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Sets the restart policy to "no", so that Docker never starts these containers by itself.
    void disableRestartPolicy(const Containers &containers, const ResultCallback &then);

    /// Builds a Compose command with the configured `options`, or else with the options that the
    /// last list() derived from the containers.
    [[nodiscard]] ChildSpec compose(const QStringList &arguments) const;

    /// Drops all calls in progress. Docker still completes the requests that it has accepted.
    void cancel();

Q_SIGNALS:
    /// Emitted a while after Compose failed to list the project's containers. Call list() again.
    void listRetryDue();

private:
    void run(ChildSpec spec, Duration timeout,
        const std::function<void(const Result<QStringList> &)> &then);
    void runWithoutOutput(ChildSpec spec, Duration timeout, const ResultCallback &then);
    void runAllIgnoringErrors(
        const QList<ChildSpec> &commands, Duration timeout, const std::function<void()> &then);
    [[nodiscard]] ChildSpec createCommand(ImagePolicy images, const QStringList &services) const;
    void queryProjectContainers(const Containers &all, const std::function<void()> &then);
    void queryExtraFileContainers(const Containers &all, const std::function<void()> &then);
    [[nodiscard]] bool shouldUseCompose(const Containers &containers) const;
    [[nodiscard]] bool isUndeclared(const Container &one) const;
    [[nodiscard]] bool isHook(const Container &one) const;
    [[nodiscard]] bool belongsToDriver(const Container &one, const QStringList &known) const;

    static constexpr Duration kReplyTimeoutMin = std::chrono::seconds(5);

    const ContainerSettings m_settings;
    Duration m_replyTimeout = kReplyTimeoutMin;
    /// IDs of the containers for which Compose has said whether they belong to the project.
    QSet<QString> m_classifiedIds;
    /// IDs of the containers whose services the Compose files declare.
    QSet<QString> m_declaredIds;
    QSet<QString> m_services; ///< Names of the declared services that have containers.
    /// The project's name; empty if it is unknown or the project has no container.
    QString m_project;
    QStringList m_options; ///< Options for compose(); empty if the default files suffice.
    QTimer m_listRetryTimer;
    PendingAction m_calls; ///< Guards the callbacks of the calls made since the last cancel().
};

/// Whether Docker::joinServiceNetworks() may have work to do; far quicker than asking Compose.
[[nodiscard]] bool mayHaveServiceNetworks(const QString &folder);

/// Whether the project's files in @p folder have changed since the last of @p containers was
/// created.
[[nodiscard]] bool areProjectFilesNewer(const QString &folder, const Containers &containers);

} // namespace clustd::drivers
