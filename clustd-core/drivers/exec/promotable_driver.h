#pragma once

#include "drivers/exec/exec_driver.h"
#include "drivers/exec/role_step.h"

namespace clustd::drivers {

/// Drives a service that runs on every machine and is promoted on the master (RunOn::Promotable).
///
/// On the master (Activation::isOfMaster()), start() starts the service if necessary and promotes
/// it. When the tenure ends, stop() and fence() demote the service and leave it running for the
/// next start(). If fence() cannot demote the service, it stops it and kills any remaining
/// processes. On other machines, start() demotes the service if it may be promoted. Any other
/// stop() stops the service. nextStep() decides which command runs next.
///
/// With any other `run_on`, this class behaves like ExecDriver. It never runs two commands at once,
/// because some services cannot handle that: a running check is aborted before an action begins.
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
    /// True if the check reports through OCF exit codes whether the service is promoted. The check
    /// then fails if the service has the wrong role.
    [[nodiscard]] virtual bool saysLevel() const { return false; }
    /// @param action "promote" or "demote"
    [[nodiscard]] virtual Command roleCommand(const QString &action) const;
    /// Runs `demote` outside a start or stop. Like a check, it is aborted when an action begins.
    void demoteOutsideAction(const Activation &activation, const Done &done);
    /// True while a check or demoteOutsideAction() is running.
    [[nodiscard]] bool isBusy() const { return m_isBusyOutsideAction; }
    /// True from the start of the service until its stop. Checks run periodically during that time.
    [[nodiscard]] bool isStarted() const { return m_isStarted; }

private:
    struct Action
    {
        RoleTransition transition;
        Activation activation;
        CommandLimits limits;
        Done done;
        Outcome failure; ///< Why the demotion failed.
    };

    void begin(Action action);
    void runNextStep();
    void runStep(RoleStep step);
    void onStepEnded(RoleStep step, const Outcome &outcome);
    void end(const Outcome &outcome);
    void startWaitingAction();
    void updateLevels(int monitorCode);
    [[nodiscard]] Levels unknownLevels() const;

    /// The levels that the service may be at. Initially all, since a previous daemon may have left
    /// it in any state.
    Levels m_levels;
    Action m_action; ///< The current or most recent action.
    bool m_isAborted = false; ///< True if the current action was aborted.
    bool m_isActionWaiting = false; ///< True if m_action waits for a check or demotion to end.
    bool m_isBusyOutsideAction = false;
    bool m_isStarted = false;
};

} // namespace clustd::drivers
