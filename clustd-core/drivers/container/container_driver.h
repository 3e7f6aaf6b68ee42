#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/container/compose_project.h"
#include "drivers/container/container_processes.h"
#include "drivers/container/container_settings.h"
#include "drivers/container/docker.h"
#include "drivers/container/docker_events.h"
#include "drivers/container/restart_policies.h"
#include "drivers/contract/pending_action.h"
#include "drivers/systemd/systemd_bus.h"

#include <QHash>
#include <QSet>
#include <QTimer>

namespace clustd::drivers {

/// Runs a Compose project, or a single container, on the master only.
///
/// Docker starts and stops the containers. The driver asks the kernel whether they are alive, and
/// kills them directly if Docker does not respond. Before a start it disables their restart
/// policies, so that no kill, reboot or engine restart brings a container back. The driver applies
/// those policies itself, on the master only. The guard learns the container IDs before Docker
/// starts them, usually with its first fence plan, and their processes once they run.
///
/// The start is complete when every container runs or has finished its work, and the check, if
/// there is one, has succeeded once. A container that is started where it must not run is stopped,
/// which intruderStopped() reports. A container that an operator stops with a Docker command on the
/// master gets a moment to come back, because `docker compose up` replaces containers that way.
class ContainerDriver final : public Driver
{
    Q_OBJECT
public:
    /// @param config its `own` member must hold ContainerSettings
    ContainerDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Kills the remaining container processes, unless leaveRunning() was called.
    ~ContainerDriver() override;

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override { return true; }
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override { m_processes.kill(); }
    [[nodiscard]] Result<QList<QByteArray>> cgroupsToFreeze() const override;
    void leaveRunning() override { m_isLeftRunning = true; }
    [[nodiscard]] bool addFence(
        guard::FencePlan &plan, const Activation &activation) const override;
    void onPlanHeld() override;

private:
    static constexpr std::chrono::milliseconds kDockerRetryInterval{200};

    enum class Step {
        Unknown, ///< No action has been requested yet, or the last one failed.
        Preparing, ///< The containers are being listed and created for a start.
        AwaitingGuard, ///< The guard has yet to confirm the fence plan.
        Starting,
        Probing, ///< The containers run, but the check has not succeeded yet.
        Up,
        Ended, ///< ended() was emitted. An operator may start the containers again.
        Stopping,
        Down
    };

    [[nodiscard]] const ContainerSettings &own() const
    {
        return config().own.as<ContainerSettings>();
    }
    void begin(Step step, Done done);
    void dropPendingReplies();
    void finish(const Outcome &outcome);
    void setActionTimeout(Duration within);
    void onTimeout();

    /// Lists the driver's containers. @p then is not called if another action has begun meanwhile.
    void list(const Docker::ListCallback &then);
    void prepareStart();
    void create();
    void disableRestartPolicies(const Containers &containers, const std::function<void()> &then);
    void startAll();
    [[nodiscard]] bool hasBeenStarted(const Container &one) const
    {
        return one.startedAt >= m_startedAt || m_adoptedIds.contains(one.id);
    }
    void startRemainingContainers(const Result<void> &started, const Containers &found);
    void onStarted(const Result<void> &started, const Containers &found);
    void probe();

    [[nodiscard]] Duration stopTimeout() const;

    void beginStop(Duration killAfter, Duration killWithin, Done done);
    void stopContainers(const Containers &containers);
    void listAndStopRunning();
    void stopNewlyStarted();
    void pollProcesses();

    void refreshContainers();
    void handleContainerList(const Containers &containers);
    [[nodiscard]] Containers exitedContainers() const;
    [[nodiscard]] bool hasUnexpectedExit() const;
    void applyRestartPolicies();
    bool restart(const Container &container, const QString &what);
    void restartWithStaleNamespaces(const Containers &stale);
    void onRestarted(const QStringList &ids);
    void reportEnded(const QString &why);
    void stopUnauthorized(const Containers &running);
    [[nodiscard]] bool isStartUnderWay() const
    {
        return m_isStartUnderWay || !m_restartingIds.isEmpty();
    }
    [[nodiscard]] bool isServing() const { return m_step == Step::Probing || m_step == Step::Up; }
    void orderDockerShutdown();
    [[nodiscard]] ChildSpec checkSpec() const;
    void abortCheck();

    Docker m_docker;
    DockerEvents m_events;
    RestartPolicies m_policies;
    /// Held before a start and during a pause, so that no preflight check creates containers then.
    ProjectLock m_lock;
    ContainerProcesses m_processes;
    Containers m_containers; ///< The containers as Docker last described them.
    /// IDs of the containers in the first fence plan of the tenure.
    mutable QStringList m_plannedIds;

    Step m_step = Step::Unknown;
    PendingAction m_action; ///< The start or stop in progress.
    /// Guards callbacks from Docker and timers, which the next action drops. The callbacks of a
    /// successful start remain valid after it.
    PendingAction m_pendingReplies;
    Activation m_activation;
    bool m_isStartUnderWay = false; ///< True while Docker may still carry out a start command.
    /// When the start began. A container that last started before then, for example in another
    /// profile, is not supervised.
    QDateTime m_startedAt;
    /// IDs of the containers that already ran at the start. They are supervised too.
    QStringList m_adoptedIds;
    /// Until this time restarts do not count towards the limit, because containers may wait for
    /// each other by failing.
    Instant m_startDeadline{};
    bool m_hasTriedCreate = false; ///< True once this start has tried to create missing containers.
    /// True once this start has considered Docker::joinServiceNetworks().
    bool m_areNetworksChecked = false;
    QString m_checkFailure; ///< Why the last check during the start failed.
    QString m_checkOutput;
    Duration m_killTimeout{}; ///< Time from SIGKILL until the stop counts as failed.
    bool m_isKilling = false;
    bool m_isForced = false; ///< True if fence() or sweep() began the current stop.
    /// True while the stop waits for Docker to list or stop further containers.
    bool m_isStopListPending = false;
    bool m_hasNewContainer = false; ///< True if a container was created or started during the stop.
    /// True while stopping containers that clustd did not start.
    bool m_isStoppingUnauthorized = false;
    /// True if a stop of unauthorized containers was still in progress when the start began.
    bool m_mustStopBeforeStart = false;
    bool m_isLeftRunning = false;
    /// The pause state at the last poll. Containers started during a pause are dealt with when it
    /// ends.
    bool m_wasPaused = false;

    /// Until this time, an operator is assumed to be changing containers with Docker commands.
    Instant m_manualChangeUntil{};
    QList<Instant> m_restartTimes; ///< Times of the restarts within the window `restarts.within`.
    /// Number of restarts by container ID, for the exponential back-off.
    QHash<QString, int> m_restartCounts;
    /// IDs of the containers being restarted, until Docker has listed them again.
    QSet<QString> m_restartingIds;
    bool m_isRefreshing = false;
    bool m_needsAnotherRefresh = false;

    PendingAction m_check;
    ServiceProbe m_probe;
    SystemdBus m_bus; ///< Used to order Docker's shutdown after clustd's.
    QTimer m_pollTimer; ///< Triggers pollProcesses().
};

} // namespace clustd::drivers
