#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/contract/checked_start.h"
#include "drivers/contract/pending_action.h"
#include "drivers/processes/command_run.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/systemd/frozen_unit.h"
#include "drivers/systemd/stop_command.h"
#include "drivers/systemd/systemd_bus.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/timer_watch.h"
#include "drivers/systemd/unit_state.h"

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
/// start. While it is to be down, whoever starts it sees it stopped again, and that is
/// intruderStopped(). What a package has stopped to change its files is not started before that is
/// done: a start fails at once, so that another machine can go on.
///
/// Where systemd cannot be asked, the control group tells whether it lives, and systemctl(1), which
/// needs no message bus, stops it.
class SystemdDriver : public Driver, public CheckedStart
{
    Q_OBJECT
public:
    /// @param config its `own` holds SystemdSettings
    SystemdDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Kills what is left, unless leaveRunning() was said.
    ~SystemdDriver() override;

    void start(const Activation &activation, Done done) override;
    [[nodiscard]] bool keepRunningAfterFailedStart() override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void beginFence(Duration killAfter) override;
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
    static constexpr Duration kAnswerWithin
        = std::chrono::seconds(5); ///< A systemd that reads its files again takes a while
    static constexpr Duration kExplainWithin = std::chrono::seconds(1);

    enum class Step {
        Unknown, ///< Nobody has asked for anything yet, or what was asked for has failed
        Examining, ///< Before its start
        Announcing, ///< The guard is told how to stop it
        Starting, ///< The unit's job is under way
        Probing, ///< The unit is active; its check has not succeeded yet
        Up,
        Restarting, ///< Somebody restarts it by hand
        Explaining, ///< The unit did not start, or has ended; the reason is asked for
        Ended, ///< That was said; somebody may start it by hand
        Stopping,
        Down
    };

    [[nodiscard]] const SystemdSettings &own() const { return config().own.as<SystemdSettings>(); }
    void setStep(Step step);
    void finish(const Outcome &outcome);
    void finishLater(const Outcome &outcome);
    void limitStep(Duration within);
    void onReady();
    void onTimeout();
    void onPulse();

    void examine();
    void onExamined(const UnitsExamined &examined);
    bool learn(const QList<UnitState> &units);
    [[nodiscard]] Duration startWithin() const;
    [[nodiscard]] Duration stopWithin() const;
    void probe();
    void startUnit();
    void onUp();
    void failStart(const QString &why);
    void interruptCheck();

    void beginStop(Duration killAfter, Duration killWithin, Done done);
    void askToStop();
    void stopByCommand();
    void onDown();
    void killProcesses();
    void recordMountClients(const UnitState &unit);
    void retryStop();
    [[nodiscard]] bool sparesCleanUp() const;
    [[nodiscard]] bool areProcessesLeft() const;

    [[nodiscard]] bool isTimer() const { return own().unit.endsWith(u".timer"); }
    void updateDependencies();
    [[nodiscard]] Result<void> holdProcesses();
    [[nodiscard]] bool queueStopJobs();
    [[nodiscard]] Outcome stopTimerAndJob();
    void killFrozenProcesses();

    void look();
    void onLooked(const QList<UnitState> &units);
    void onNotUp(const UnitState &unit);
    [[nodiscard]] bool isRestartedBySystemd(const UnitState &unit);
    void explain(const QString &inShort);
    void onRestartedBySystemd(const UnitState &before);
    void sayEnded(const QString &why);
    void stopIntruder();

    CommandRun *run(const QStringList &argv, const char *action, Duration within, const Done &then);
    [[nodiscard]] ChildSpec spec(
        const QStringList &argv, const char *action, Duration within) const;
    /// Hands on the last line that the unit has written; empty where it is not to be had.
    void askLastWords(const std::function<void(const QString &)> &then);

    UnitsToStop m_units; ///< As far as systemd has said more than the file
    mutable std::optional<UnitsToStop> m_planned; ///< As the guard's last plan has them
    SystemdBus m_bus;

    Step m_step = Step::Unknown;
    PendingAction m_action; ///< The start or stop
    PendingAction m_inStep; ///< What m_step waits for, and its time limit
    Activation m_activation;
    Duration m_startWithin{};
    Instant m_startUntil{};
    QString m_jobResult; ///< Of the start
    QString m_trouble; ///< What is to be said if nothing better is found out
    QString m_output; ///< Beside it, see Outcome
    UnitState m_last; ///< That of the file, when it was last looked at
    Duration m_killWithin{}; ///< From SIGKILL until the stop has failed
    bool m_isKilling = false;
    bool m_isStoppingEarly = false; ///< The latest stop was begun by beginFence().
    quint64 m_noCleanUpBefore = 0; ///< No process older than this clock tick runs ExecStopPost=.
    QList<FoundProcess> m_mountClients; ///< The processes that serve a FUSE mount unit.
    bool m_isStopRetryDue = false;
    bool m_areLeft = false; ///< The unit has stopped, and processes of it have not
    bool m_isIntruder = false; ///< What is being stopped was started by somebody else
    bool m_isOfPackage = false; ///< The unit was stopped while packages were changing
    bool m_hadProcesses = false; ///< When it came up: then an empty control group is its end
    qulonglong m_restarts = 0; ///< NRestarts of systemd when it was last seen up
    QList<Instant> m_restartedAt; ///< By systemd, within restarts.within
    bool m_isOnlyCheckLate = false; ///< The start has timed out while the unit was active.
    bool m_isWorking = false; ///< The last check has succeeded, or it has none
    bool m_isLeft = false;

    QList<UnitState> m_dependencies; ///< See dependenciesOf().
    QString m_reportedObstacle;
    std::optional<FrozenUnit> m_frozen; ///< Set until the processes have resumed or were killed.
    bool m_isTimerSuspended = false;

    bool m_isLooking = false;
    bool m_looksAgain = false;
    Instant m_lookedAt{}; ///< When the last look began
    QPointer<CommandRun> m_command; ///< systemctl; our child
    ServiceProbe m_probe;
    TimerWatch m_timerWatch;
    QTimer m_pulse; ///< Looks where no signal has come
};

} // namespace clustd::drivers
