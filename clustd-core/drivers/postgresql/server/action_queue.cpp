#include "drivers/postgresql/server/action_queue.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ActionQueue::ActionQueue(Driver &driver, ServerControl &control)
    : m_driver(driver)
    , m_control(control)
    , m_currentStepAction(&driver)
    , m_runningAction(&driver)
{
}

void ActionQueue::setStep(Step step)
{
    m_control.onStepChanged(std::exchange(m_step, step));
    m_currentStepAction.forget();
}

void ActionQueue::enqueue(Driver::Done done, bool isStop, const Continuation &next)
{
    const auto answer = [this, done = std::move(done)](
                            const Outcome &outcome) { m_driver.reportLater(done, outcome); };
    // A stop aborts any work in progress. A start aborts only a repair (pg_rewind or a base
    // backup), because a repair may take hours. It waits for any other work to end.
    m_queuedAction = QueuedAction{answer, next, isStop || m_control.isRepairRunning()};
    if (!isBlockingWorkRunning())
        runQueuedAction();
    else if (m_queuedAction->preemptsRunningOperation)
        m_control.abortBlockingWork();
}

void ActionQueue::runQueuedAction()
{
    if (!m_queuedAction || isBlockingWorkRunning())
        return;
    const QueuedAction command = *std::exchange(m_queuedAction, std::nullopt);
    m_runningAction.begin(command.completionCallback);
    command.run();
}

/// Passes @p outcome to the callback of the action in progress, such as start() or stop(). If no
/// action is in progress, a successful outcome is ignored, and a failed one emits ended() to report
/// that the service has stopped unexpectedly.
void ActionQueue::finish(const Outcome &outcome)
{
    if (m_runningAction.isOn())
        m_runningAction.answer(outcome);
    else if (!outcome.isOk)
        Q_EMIT m_driver.ended(outcome.why, outcome.output);
}

void ActionQueue::fail(const QString &why, const QString &output)
{
    setStep(Step::StoppedOrFailed);
    finish(Outcome::failed(why, output));
}

bool ActionQueue::failUnlessStored(const Result<void> &stored)
{
    if (!stored)
        fail(stored.error().text());
    return stored.has_value();
}

void ActionQueue::cutShort()
{
    if (m_queuedAction) {
        m_runningAction.begin(std::exchange(m_queuedAction, std::nullopt)->completionCallback);
        finish(Outcome::failed(u"was cut short"_s));
    } else if (m_runningAction.isOn()) {
        if (isBlockingWorkRunning())
            m_control.abortBlockingWork();
        fail(u"was cut short"_s);
    }
}

} // namespace clustd::drivers
