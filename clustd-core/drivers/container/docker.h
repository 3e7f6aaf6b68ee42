#pragma once

#include "drivers/container/container_records.h"
#include "drivers/container/container_requirements.h"
#include "drivers/container/container_settings.h"
#include "drivers/container/docker_command.h"
#include "drivers/container/service_hashes.h"
#include "drivers/contract/pending_action.h"
#include "util/instant.h"
#include "util/result.h"

#include <QObject>
#include <QSet>

#include <algorithm>
#include <functional>

namespace clustd::drivers {

/// Manages the containers of one driver by running Docker and Compose commands.
///
/// Thread: the driver chain's thread. Owner: QObject parent.
/// Errors: ErrorCode::System, with the output line that gives the reason. Each callback is called
/// once, from the event loop, and never after cancelPendingCalls().
class Docker : public QObject
{
    Q_OBJECT
public:
    using ResultCallback = std::function<void(const Result<void> &)>;
    using ListCallback = std::function<void(const Result<Containers> &)>;
    using RequirementsCallback = std::function<void(const Result<QList<ContainerRequirements>> &)>;
    enum class ImagePolicy {
        PullOrBuild, ///< Missing images are pulled or built.
        LocalOnly
    };

    explicit Docker(const ContainerSettings &settings, QObject *parent = nullptr);

    /// Sets how long the Docker engine may take to answer a query. The minimum is 5 s.
    /// @param check the driver's `timeouts.check` setting
    void setReplyTimeout(Duration check) { m_replyTimeout = std::max(check, kReplyTimeoutMin); }
    [[nodiscard]] Duration replyTimeout() const { return m_replyTimeout; }

    /// Returns true if the Compose version is needed but still unknown. The caller should then call
    /// queryComposeVersion() before it creates or starts containers.
    [[nodiscard]] bool needsComposeVersionQuery() const;
    /// Runs the stand-alone `docker-compose` program to read its version, and records the version
    /// for hasComposeV2OrLater().
    void queryComposeVersion(const ResultCallback &then);

    /// Lists the driver's containers, running or not, in order of creation. This is normally also
    /// dependency order, because Compose creates a container after those in its `depends_on`.
    /// @param known container IDs from an earlier call. Running containers with these IDs are
    /// always listed, so that renaming a container or its project does not hide the container.
    void listContainers(const QStringList &known, const ListCallback &then);
    /// The records of the driver's containers, as far as listContainers() has located them.
    [[nodiscard]] const ContainerRecords &records() const { return m_records; }
    /// Asks Docker once where the records are, unless that is known. A list shows it only for a
    /// container that has run, which a follower may not have.
    void locateRecords(const QString &containerId);
    /// Reports what the Compose files say about the services, or nothing if Compose fails.
    void queryDeclaredServices(
        const std::function<void(const std::optional<DeclaredServices> &)> &then);
    /// Fails if clustd cannot create the missing containers with the values that their variables
    /// had. That error has ErrorCode::Config and a remedy. Otherwise reports whether any is
    /// missing.
    /// @param kept the containers that exist and are not going to be replaced
    void verifyVariables(const Containers &kept, const ServiceHashes &hashes, Duration timeout,
        const std::function<void(const Result<bool> &)> &then);
    /// Creates the missing containers and networks before a start, if verifyVariables() allows it.
    /// It pulls or builds images only if the local ones are not enough.
    void restoreMissing(const Containers &containers, const ServiceHashes &hashes, Duration timeout,
        const ResultCallback &then);
    /// Finds the Compose options with which the project's existing containers were created. The
    /// result is empty if Compose finds the project's files without any option.
    void findComposeOptionsFromLabels(const std::function<void(const QStringList &)> &then);
    /// Creates the project's missing containers, and leaves existing ones unchanged.
    void createMissingContainers(ImagePolicy images, Duration timeout, const ResultCallback &then);
    void queryRequiredHostResources(
        const Containers &containers, Duration timeout, const RequirementsCallback &then);
    /// Reconnects stopped containers to networks that were removed, creating the networks again
    /// where possible.
    void reconnectNetworks(
        const Containers &containers, Duration timeout, const std::function<void()> &then);
    /// Recreates the containers that have `network_mode: service:X` but are not on the network of
    /// X. Compose 1 puts such a container on the default network if X is not running, so this
    /// function starts X first.
    void repairSharedNetworkNamespaces(const Containers &containers, const ServiceHashes &hashes,
        Duration timeout, const ResultCallback &then);
    /// Starts the stopped containers in dependency order. For a project, starts only the services
    /// that `docker compose start` selects.
    void start(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Starts the given containers of a Compose project, including those that `docker compose
    /// start` would skip, such as the containers of an inactive profile.
    void startComposeServices(
        const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Starts exited containers, or restarts running ones, regardless of their dependencies.
    void restart(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Unless forced, stops in reverse dependency order, and with each container's grace period.
    void stop(const QStringList &ids, bool isForced, Duration timeout, const ResultCallback &then);
    /// Sets the restart policy to "no", so that Docker never starts these containers by itself.
    void disableRestartPolicy(const Containers &containers, const ResultCallback &then);

    /// Builds a Compose command for this project. The command uses the configured `options`. If
    /// none are configured, it uses the options that listContainers() last derived from the
    /// containers' labels.
    [[nodiscard]] ChildSpec projectComposeCommand(const QStringList &arguments) const;
    [[nodiscard]] const QStringList &composeOptions() const
    {
        return m_settings.composeOptions.isEmpty() ? m_composeOptionsFromLabels
                                                   : m_settings.composeOptions;
    }

    /// Drops the callbacks of all pending calls. The Docker engine still completes the requests
    /// that it has already accepted.
    void cancelPendingCalls();

private:
    void runCommand(ChildSpec spec, Duration timeout,
        const std::function<void(const Result<QStringList> &)> &then);
    void runDiscardingOutput(ChildSpec spec, Duration timeout, const ResultCallback &then);
    void runAllIgnoringErrors(
        const QList<ChildSpec> &commands, Duration timeout, const std::function<void()> &then);
    [[nodiscard]] ChildSpec containerCreationCommand(
        ImagePolicy images, const QStringList &services) const;
    void replaceAfterStarting(const QStringList &providers, const QStringList &services,
        Duration timeout, const ResultCallback &then);
    void queryComposeFileContainerIds(const Containers &all, const std::function<void()> &then);
    void queryIdsFromExtraComposeFiles(const Containers &all, const std::function<void()> &then);
    [[nodiscard]] bool shouldUseCompose(qsizetype containerCount) const;
    [[nodiscard]] bool isComposeOrphan(const Container &one) const;
    [[nodiscard]] bool runsComposePreStartHook(const Container &one) const;
    [[nodiscard]] bool belongsToDriver(const Container &one, const QStringList &known) const;

    static constexpr Duration kReplyTimeoutMin = std::chrono::seconds(5);

    const ContainerSettings m_settings;
    Duration m_replyTimeout = kReplyTimeoutMin;
    /// IDs of the containers whose project membership has already been checked with Compose.
    QSet<QString> m_containerIdsCheckedForProject;
    /// IDs of the containers whose services the Compose files declare.
    QSet<QString> m_declaredContainerIds;
    /// Names of the services that the Compose files declare and that have a container.
    QSet<QString> m_declaredServiceNames;
    /// The project's name; empty if it is unknown or the project has no container.
    QString m_composeProjectName;
    /// Compose options derived from the containers' labels. Empty if Compose needs no option to
    /// find the project's files.
    QStringList m_composeOptionsFromLabels;
    ContainerRecords m_records;
    bool m_hasQueriedDataDirectory = false;
    /// Tracks the callbacks of pending Docker commands, so that cancelPendingCalls() can drop them.
    PendingAction m_pendingCallbackTracker;
};

/// Returns true if the project may need Docker::repairSharedNetworkNamespaces(), which is slow.
/// Only a project that runs under Compose 1 and has `network_mode: service:` in a YAML file may
/// need it.
[[nodiscard]] bool mayNeedNetworkModeRepair(const QString &directory);

/// Returns true if the Compose files in the directory were modified after the newest of the given
/// containers was created.
[[nodiscard]] bool areComposeFilesNewerThan(const QString &directory, const Containers &containers);

} // namespace clustd::drivers
