#pragma once

#include "drivers/exec/exec_driver.h"
#include "drivers/exec/role_step.h"

namespace clustd::drivers {

/// A service that runs on every machine, and is promoted on the master (RunOn::Promotable).
///
/// For the master (Activation::isOfMaster()) start() starts it where it does not run yet, and
/// promotes it; where the role ends, stop() and fence() demote it and leave it running, for the
/// next start(), which finds it so. If a fence cannot demote it, it is stopped and what is left of
/// it killed. On other machines it must not be promoted: start() demotes it. Any other stop() ends
/// it everywhere. Which command comes next nextStep() says.
///
/// With another `run_on` it is an ExecDriver. In any case it never runs two commands at once, which
/// not every service bears: a check that is under way is ended before an action begins.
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
    /// The service's check tells whether it is promoted, by the exit codes of OCF: one that should
    /// not be, or should, fails it.
    [[nodiscard]] virtual bool saysLevel() const { return false; }
    /// @param action "promote" or "demote"
    [[nodiscard]] virtual Command roleCommand(const QString &action) const;
    /// Outside of any action, which it gives way to like a check.
    void demoteOutsideAction(const Activation &activation, const Done &done);
    /// A command or a check is under way that is part of no action.
    [[nodiscard]] bool isBusy() const { return m_isBusyOutsideAction; }
    /// From now on a check is asked again and again.
    [[nodiscard]] bool isStarted() const { return m_isStarted; }

private:
    struct Action
    {
        RoleTransition transition;
        Activation activation;
        CommandLimits limits;
        Done done;
        Outcome failure; ///< Why it could not be demoted
    };

    void begin(Action action);
    void runNextStep();
    void runStep(RoleStep step);
    void onStepEnded(RoleStep step, const Outcome &outcome);
    void end(const Outcome &outcome);
    void startWaitingAction();
    void updateLevels(int monitorCode);
    [[nodiscard]] Levels unknownLevels() const;

    Levels m_levels; ///< Nothing is known of what a previous run has left.
    Action m_action; ///< The last
    bool m_isAborted = false; ///< The action under way
    bool m_isActionWaiting = false; ///< The order begins when what is busy has ended
    bool m_isBusyOutsideAction = false;
    bool m_isStarted = false;
};

} // namespace clustd::drivers
