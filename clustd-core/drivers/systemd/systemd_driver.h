#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/contract/adopting_start.h"
#include "drivers/contract/checked_start.h"
#include "drivers/contract/pending_action.h"
#include "drivers/contract/stop_by_command.h"
#include "drivers/processes/command_run.h"
#include "drivers/systemd/dependent_unit_watch.h"
#include "drivers/systemd/docker_unit.h"
#include "drivers/systemd/frozen_unit.h"
#include "drivers/systemd/rules/unit_rules.h"
#include "drivers/systemd/systemd_bus.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/timer_watch.h"
#include "drivers/systemd/unit_control.h"

#include <QList>
#include <QPointer>
#include <QStringList>
#include <QTimer>

#include <optional>

namespace clustd::drivers {

/// A unit of systemd that runs on the master alone.
///
/// Started: its job has ended, the unit is active and, where there is a check, that has succeeded
/// once. Stopped: systemd says so of the unit and of the service that it triggers, if it is a timer
/// or the like, and no process is left in their control groups, where KillMode=process leaves some;
/// what takes longer than timeouts.stop is killed. What ends with no process is awaited instead: a
/// mount, or a unit whose ExecStop= undoes what it has set up.
///
/// The file may name an alias. systemd says what the unit is really called and where its processes
/// are: mostly while another machine is master, so that the guard's plan has it from the beginning.
/// What has changed since is told to the guard before the unit starts.
///
/// While it is up, whatever else becomes of it is ended(): also "activating (auto-restart)", since
/// clustd counts restarts itself and its stop cancels that one. A Restart= that was quicker is
/// borne as often as `restarts` says. Only somebody's `systemctl restart` is given the time of a
/// start. If the unit starts while it should be stopped, the driver kills it and emits
/// intruderStopped(). What a package has stopped to change its files is not started before that is
/// done: a start fails at once, so that another machine can go on.
///
/// Where systemd cannot be asked, the control group tells whether it lives, and systemctl(1), which
/// needs no message bus, stops it.
///
/// The decisions are made in rules/decide.h. This class passes commands and replies to the rules,
/// executes their actions, and puts their reports into words.
class SystemdDriver : public Driver, public CheckedStart, public AdoptingStart, public StopByCommand
{
    Q_OBJECT
public:
    /// @param config its `own` holds SystemdSettings
    SystemdDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Kills what is left, unless leaveRunning() was said.
    ~SystemdDriver() override;

    void start(const Activation &activation, Done done) override;
    [[nodiscard]] bool keepRunningAfterFailedStart() override;
    [[nodiscard]] bool wasFoundRunning() const override { return m_wasFoundRunning; }
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void beginFence(Duration killAfter) override;
    [[nodiscard]] StopCommandOwner stopCommandOwner() const override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override { return !own().check.isEmpty(); }
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    [[nodiscard]] bool canAdjustWhileStarting() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override;
    [[nodiscard]] Result<QList<QByteArray>> cgroupsToFreeze() const override;
    void prepareSuspension() override;
    [[nodiscard]] QString suspensionObstacle(
        const QList<ExclusiveResource> &suspended) const override;
    [[nodiscard]] Outcome suspend() override;
    void resume() override;
    void prepareKill() override;
    void leaveRunning() override { m_isLeft = true; }
    [[nodiscard]] bool addFence(
        guard::FencePlan &plan, const Activation &activation) const override;
    void addRunning(guard::FencePlan &plan) const override;
    void onPlanHeld() override;

private:
    /// A Driver never answers from inside a command, so a command defers reports to the event loop.
    enum class Reports { Immediate, Deferred };

    [[nodiscard]] const SystemdSettings &own() const { return config().own.as<SystemdSettings>(); }
    [[nodiscard]] unit_rules::Facts facts() const;
    [[nodiscard]] Duration startWithin() const;
    [[nodiscard]] Duration stopWithin() const;
    [[nodiscard]] unit_rules::KillScope killScope() const;
    void beginStop(Done done);
    void beginAction(Done done);
    void interruptCheck();

    /// Executes the decisions of the rules until they wait.
    void advance(Reports reports = Reports::Immediate);
    void execute(unit_rules::Ticket ticket);
    void handleReply(unit_rules::Ticket ticket, RequestStatus status, const Outcome &outcome = {});
    void handleOutcome(unit_rules::Ticket ticket, const Outcome &outcome);
    void handleSnapshot(unit_rules::Ticket ticket, const QList<UnitState> &units,
        const unit_rules::Snapshot &snapshot);
    void examine(unit_rules::Ticket ticket);
    [[nodiscard]] Outcome handleExamination(const UnitsExamined &examined);
    void startUnit(unit_rules::Ticket ticket);
    void stopByCommand(unit_rules::Ticket ticket);
    CommandRun *run(const QStringList &argv, const char *action, Duration within, const Done &then);
    [[nodiscard]] ChildSpec spec(
        const QStringList &argv, const char *action, Duration within) const;

    [[nodiscard]] Outcome describeFailure() const;
    [[nodiscard]] QString describeAutomaticRestart() const;
    void reportFailedStart();
    void reportEnd();
    void reportStop(const Outcome &outcome);
    /// Hands on the last line that the unit has written; empty where it is not to be had.
    void askLastWords(const UnitState &unit, const std::function<void(const QString &)> &then);

    [[nodiscard]] bool isTimer() const { return own().unit.endsWith(u".timer"); }
    void updateDependencies();
    [[nodiscard]] Result<void> holdProcesses();
    [[nodiscard]] bool queueStopJobs();
    [[nodiscard]] Outcome stopTimerAndJob();
    void killFrozenProcesses();

    unit_rules::UnitRules m_rules;
    QTimer m_wake;
    SystemdBus m_bus;
    UnitControl m_control;
    mutable std::optional<UnitsToStop> m_planned; ///< As the guard's last plan has them
    QPointer<CommandRun> m_command; ///< systemctl; our child
    DockerUnitWatch m_dockerWatch{this};
    DependentUnitWatch m_dependentWatch{m_bus, this};
    ServiceProbe m_probe;
    TimerWatch m_timerWatch;

    PendingAction m_action; ///< The start or stop
    Activation m_activation;
    QString m_jobResult; ///< How the unit's latest job has ended.
    Outcome m_refusal; ///< The latest failed request of the start or stop.
    bool m_wasFoundRunning = false;
    bool m_isLeft = false;

    QList<UnitState> m_dependencies; ///< See dependenciesOf().
    QString m_reportedObstacle;
    std::optional<FrozenUnit> m_frozen; ///< Set until the processes have resumed or were killed.
    bool m_isTimerSuspended = false;
};

} // namespace clustd::drivers
