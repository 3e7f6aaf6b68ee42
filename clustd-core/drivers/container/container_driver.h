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

/// The containers of a Compose project, or one container, that run on the master alone.
///
/// Docker starts and stops them; whether they live the kernel tells, and it ends them where Docker
/// does not answer. Their restart policies are taken off before they start, so that neither a kill
/// nor a reboot nor a new engine brings one back; what they said is done here instead, on the
/// master alone. The guard hears of the containers before Docker starts them, mostly with its first
/// plan, and of their processes once they run.
///
/// Started: all run that have not done their work, and where there is a check, that has succeeded
/// once. Whoever starts one where it must not run sees it stopped, and that is intruderStopped().
/// What somebody stops by a command of Docker on the master may be back after a moment, as
/// `docker compose up` replaces a container.
class ContainerDriver final : public Driver
{
    Q_OBJECT
public:
    /// @param config its `own` holds ContainerSettings
    ContainerDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Kills what is left, unless leaveRunning() was said.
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
        Unknown, ///< Nobody has asked for anything yet, or what was asked for has failed
        Preparing, ///< Before its start
        AwaitingGuard, ///< The guard is told how to stop it
        Starting,
        Probing, ///< The container runs; its check has not succeeded yet
        Up,
        Ended, ///< That was said; somebody may start it by hand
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

    /// @param then not called once another action has begun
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
    ProjectLock m_lock; ///< Before a start, and in a pause: no examination makes containers then
    ContainerProcesses m_processes;
    Containers m_containers; ///< As Docker described them last
    mutable QStringList m_plannedIds; ///< Ids that the guard was told when the role came

    Step m_step = Step::Unknown;
    PendingAction m_action; ///< The start or stop
    PendingAction m_pendingReplies; ///< Answers that count: those of a start outlast it
    Activation m_activation;
    bool m_isStartUnderWay = false; ///< Docker may still start what it was told to
    QDateTime m_startedAt; ///< What was started before that is not ours: of another profile, say
    QStringList m_adoptedIds; ///< Ids of those that ran by then, and are ours all the same
    Instant m_startDeadline{}; ///< So long containers may wait for each other by failing
    bool m_hasTriedCreate = false; ///< What the project lacked, by this start
    bool m_areNetworksChecked = false; ///< By this start; see Docker::joinServiceNetworks()
    QString m_checkFailure; ///< Of the last check
    QString m_checkOutput;
    Duration m_killTimeout{}; ///< From SIGKILL until the stop has failed
    bool m_isKilling = false;
    bool m_isForced = false; ///< The stop that is under way, by fence() or sweep()
    bool m_isStopListPending = false; ///< Docker is to say what else there is to stop
    bool m_hasNewContainer = false; ///< During a stop, a container was made or started
    bool m_isStoppingUnauthorized = false; ///< What is being stopped was started by somebody else
    bool m_mustStopBeforeStart = false; ///< That was not over when the role came
    bool m_isLeftRunning = false;
    bool m_wasPaused = false; ///< What was started by hand then is looked at afterwards

    Instant m_manualChangeUntil{}; ///< Somebody is at work with Docker's commands
    QList<Instant> m_restartTimes; ///< Within restarts.within
    QHash<QString, int> m_restartCounts; ///< Restarts since the start, by id
    QSet<QString> m_restartingIds; ///< Ids; until it is known what runs then
    bool m_isRefreshing = false;
    bool m_needsAnotherRefresh = false;

    PendingAction m_check;
    ServiceProbe m_probe;
    SystemdBus m_bus; ///< For the order in which the machine stops its services
    QTimer m_pollTimer; ///< Asks the kernel
};

} // namespace clustd::drivers
