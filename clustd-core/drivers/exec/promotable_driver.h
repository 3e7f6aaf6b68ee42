#pragma once

#include "drivers/exec/exec_driver.h"
#include "drivers/exec/role_step.h"

namespace clustd::drivers {

/// Drives a service that runs on every machine and is promoted on the master (RunOn::Promotable).
/// With any other `run_on`, this class behaves like ExecDriver.
///
/// - start() starts the service if necessary. The master then promotes it. A follower demotes it if
///   it might still be promoted.
/// - stop() stops the service. On a master that is giving up its role, it only demotes the service.
/// - fence() is the forced version of stop(). If demotion fails, it stops the service and kills any
///   remaining processes.
///
/// The driver never runs two commands at once, because some services cannot handle that. It aborts
/// a running check before a start, stop or fence.
class PromotableDriver : public ExecDriver
{
    Q_OBJECT
public:
    PromotableDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override;

protected:
    [[nodiscard]] bool isPromotable() const { return config().runOn == RunOn::Promotable; }
    /// Returns true if the check command's OCF exit code tells the service's level: stopped,
    /// started or promoted. The check then fails if the level is wrong for this machine.
    [[nodiscard]] virtual bool saysLevel() const { return false; }
    /// Returns the command that changes the service's role.
    /// @param action "promote" or "demote"
    [[nodiscard]] virtual Command roleCommand(const QString &action) const;
    /// Runs the `demote` command while no start or stop is in progress. The command is aborted if a
    /// start, stop or fence begins.
    void demoteInBackground(const Activation &activation, const Done &done);
    /// True while a check or demoteInBackground() is running.
    [[nodiscard]] bool isCheckOrDemotionRunning() const { return m_isCheckOrDemotionRunning; }
    /// Returns true between the start of the service and its stop. Health checks run during that
    /// time.
    [[nodiscard]] bool isStarted() const { return m_isStarted; }

private:
    struct RoleTransitionRequest
    {
        RoleTransition transition;
        Activation activation;
        CommandLimits limits;
        Done done;
        /// The failed result of the `demote` command, if that command failed.
        Outcome failedDemoteOutcome;
    };

    void beginRoleTransition(RoleTransitionRequest action);
    void runNextStep();
    void runStep(RoleStep step);
    void onStepEnded(RoleStep step, const Outcome &outcome);
    void finishRoleTransition(const Outcome &outcome);
    void startQueuedAction();
    void updatePossibleStates(int monitorCode);
    [[nodiscard]] PossibleServiceStates fullStateRange() const;

    /// The range of states (stopped, started, promoted) that the service may be in. Initially every
    /// state is possible, because a previous clustd process may have left the service in any of
    /// them.
    PossibleServiceStates m_currentStateBounds;
    /// The current or most recent start, stop or fence.
    RoleTransitionRequest m_action;
    /// True if the current start, stop or fence was aborted.
    bool m_isActionAborted = false;
    /// True if a start, stop or fence is waiting for a running check or demotion to end.
    bool m_isActionQueued = false;
    bool m_isCheckOrDemotionRunning = false;
    bool m_isCheckRunning = false;
    bool m_isStarted = false;
};

} // namespace clustd::drivers
