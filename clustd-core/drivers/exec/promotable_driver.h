#pragma once

#include "drivers/exec/exec_driver.h"
#include "drivers/exec/role_step.h"

namespace clustd::drivers {

/// Drives a service that runs on every machine and is promoted on the master (RunOn::Promotable).
/// With any other `run_on`, this class behaves like ExecDriver.
///
/// - start() starts the service if necessary. It then promotes the service on the master. On a
///   follower, it demotes the service if the service might still be promoted.
/// - When the master gives up its role, stop() and fence() only demote the service. If fence()
///   cannot demote the service, it stops the service and kills any remaining processes.
/// - In all other cases, stop() and fence() stop the service.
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
    /// Returns true if the check command reports the service's role (promoted or not) through OCF
    /// exit codes. Such a check fails if the service has the wrong role.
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
    bool m_isStarted = false;
};

} // namespace clustd::drivers
