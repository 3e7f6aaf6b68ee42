#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/container/compose_project.h"
#include "drivers/container/container_processes.h"
#include "drivers/container/docker.h"
#include "drivers/container/docker_events.h"
#include "drivers/container/original_restart_policies.h"
#include "drivers/container/rules/container_rules.h"
#include "drivers/container/update_watch.h"
#include "drivers/contract/adopting_start.h"
#include "drivers/contract/checked_start.h"
#include "drivers/systemd/systemd_bus.h"

namespace clustd::drivers {

/// Runs a Compose project, or a single container, on the master only. This class gathers facts and
/// executes what container_rules::decide() returns.
///
/// Docker starts and stops the containers, but the driver and the guard can find and kill them
/// without it. The driver disables their restart policies, so that Docker never restarts one after
/// a kill or a reboot. It applies those policies itself, on the master only.
class ContainerDriver final : public Driver, public CheckedStart, public AdoptingStart
{
    Q_OBJECT
public:
    /// Creates the driver. The member `config.own` must hold a ContainerSettings value.
    ContainerDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Kills the remaining container processes, unless leaveRunning() was called.
    ~ContainerDriver() override;

    void start(const Activation &activation, Done done) override;
    [[nodiscard]] bool keepRunningAfterFailedStart() override;
    [[nodiscard]] bool wasFoundRunning() const override { return state().wasFoundRunning == true; }
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    [[nodiscard]] bool canAdjustWhileStarting() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override;
    void prepareSuspension() override { m_processes.trackUnlisted(m_docker.records()); }
    [[nodiscard]] Result<QList<QByteArray>> cgroupsToFreeze() const override;
    [[nodiscard]] Outcome suspend() override;
    void resume() override;
    void leaveRunning() override { m_shouldLeaveContainersRunning = true; }
    [[nodiscard]] bool addFence(
        guard::FencePlan &plan, const Activation &activation) const override;
    void onPlanHeld() override;
    void describe(control::DriverRow &row) const override { m_updateWatch.describe(row); }

private:
    [[nodiscard]] const ContainerSettings &settings() const
    {
        return config().own.as<ContainerSettings>();
    }
    [[nodiscard]] const container_rules::State &state() const { return m_rules.state(); }
    [[nodiscard]] container_rules::Facts facts() const;
    [[nodiscard]] Duration stopTimeout() const;
    void beginCommand(Done done);
    void advance();
    void updateAlarm(const QString &code, const QString &text);
    void execute(const container_rules::Decision &decision, const QString &strays);
    template <typename Then> auto whileAwaited(container_rules::Action action, Then then);
    void listContainers();
    void disablePolicies(const Containers &containers, const Docker::ResultCallback &then);
    void runProbe(const Done &done);
    void finishCheck(Outcome outcome);
    void ensureDockerStopsAfterClustd();

    container_rules::ContainerRules m_rules;
    Docker m_docker;
    DockerEvents m_dockerEvents;
    OriginalRestartPolicies m_restartPolicies;
    ServiceHashes m_serviceHashes;
    /// Keeps preflight checks from creating containers during a start, and while the cluster is
    /// paused, because an operator may then be changing them by hand.
    ComposeProjectLock m_projectLock;
    ContainerProcesses m_processes;
    PendingAction m_command; ///< The start or stop in progress.
    PendingAction m_check;
    ServiceProbe m_probe;
    SystemdBus m_systemdBus; ///< For ensureDockerStopsAfterClustd().
    QTimer m_advanceTimer;
    Activation m_activation;
    /// The containers in a fence plan from before start(). They need no second plan.
    mutable QStringList m_plannedIds;
    QStringList m_publishedPlan; ///< Identifies what runningChanged() last announced.
    std::optional<Outcome> m_probeOutcome; ///< Set while a check waits for the next list.
    QHash<QString, QString> m_alarms; ///< The text of each alarm, by its code.
    QDateTime m_thawedBy; ///< Docker's health checks from before this time saw frozen containers.
    bool m_wasUnhealthy = false; ///< Docker's verdict at the driver's last check.
    bool m_shouldLeaveContainersRunning = false;
    UpdateWatch m_updateWatch{this};
};

} // namespace clustd::drivers
