#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/postgresql/server/server_control.h"

#include <optional>

namespace clustd::drivers {

/// Runs the driver's actions (start, stop, fence and sweep) one at a time, and drops the callbacks
/// of a step that has ended. Thread: the driver chain's. Owner: the driver.
class ActionQueue
{
public:
    using Step = ServerStep;
    ActionQueue(Driver &driver, ServerControl &control);

    /// Runs @p next once no blocking work is in progress. It must lead to finish() or fail().
    void enqueue(Driver::Done done, bool isStop, const Continuation &next);
    void runQueuedAction();
    [[nodiscard]] bool hasQueuedAction() const { return m_queuedAction.has_value(); }
    [[nodiscard]] bool hasRunningAction() const { return m_runningAction.isOn(); }
    void finish(const Outcome &outcome);
    void fail(const QString &why, const QString &output = {});
    void cutShort();
    /// Returns whether a record was @p stored. If it was not, the running action fails.
    [[nodiscard]] bool failUnlessStored(const Result<void> &stored);

    void setStep(Step step);
    [[nodiscard]] Step step() const { return m_step; }
    [[nodiscard]] bool isServerUp() const
    {
        return m_step == Step::RunningAsReplica || m_step == Step::RunningAsPrimary;
    }
    [[nodiscard]] bool isBlocked() const { return m_isBlockingOperationRunning; }
    void continueAfter(Duration span, const Continuation &next)
    {
        m_currentStepAction.limit(span, next);
    }
    /// Wraps the callback @p then. The returned callback does nothing if setStep() has been called
    /// in the meantime.
    template <typename Then> [[nodiscard]] auto bindToStep(Then then)
    {
        return m_currentStepAction.whileOn(std::move(then));
    }
    /// Marks the beginning of a blocking operation, such as launching the server or running a tool
    /// on its data. Calls such as start() and stop() are queued until the operation ends.
    /// @param then runs when the operation ends, before the queued call. It is skipped if the
    /// operation was aborted.
    /// @return the function that the caller must call when the operation ends
    template <typename Then> [[nodiscard]] auto beginBlockingOperation(Then then)
    {
        m_isBlockingOperationRunning = true;
        return [this, then = bindToStep(std::move(then))](const auto &...results) {
            m_isBlockingOperationRunning = false;
            if (!m_queuedAction || !m_queuedAction->preemptsRunningOperation)
                then(results...);
            runQueuedAction();
        };
    }

private:
    [[nodiscard]] bool isBlockingWorkRunning() const
    {
        return m_isBlockingOperationRunning || m_control.isRepairRunning();
    }

    Driver &m_driver;
    ServerControl &m_control;
    Step m_step = Step::StoppedOrFailed;
    /// Tracks the callbacks and the timer that belong to m_step. setStep() cancels them.
    PendingAction m_currentStepAction;
    /// Holds the completion callback of the action in progress, such as start() or stop().
    PendingAction m_runningAction;
    /// The server is starting or stopping, or a tool is working on the data directory.
    bool m_isBlockingOperationRunning = false;
    struct QueuedAction
    {
        Driver::Done completionCallback;
        Continuation run;
        /// True if the running operation must be aborted so that this action can run.
        bool preemptsRunningOperation = false;
    };
    std::optional<QueuedAction> m_queuedAction; ///< Runs when the current operation has ended.
};

} // namespace clustd::drivers
