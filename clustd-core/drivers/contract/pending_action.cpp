#include "drivers/contract/pending_action.h"

#include "drivers/contract/timer_limits.h"

#include <utility>

namespace clustd::drivers {

PendingAction::PendingAction(QObject *owner)
    : m_timeoutTimer(owner)
{
    m_timeoutTimer.setSingleShot(true);
    m_timeoutTimer.setTimerType(Qt::PreciseTimer);
}

void PendingAction::begin(Driver::Done done)
{
    m_timeoutTimer.stop();
    m_doneCallback = std::move(done);
    m_lifetimeToken = std::make_shared<int>();
}

void PendingAction::limit(Duration within, std::function<void()> onLate)
{
    m_timeoutTimer.disconnect();
    m_timeoutTimer.callOnTimeout(&m_timeoutTimer, std::move(onLate));
    m_timeoutTimer.start(timerSpan(within));
}

void PendingAction::answer(const Outcome &outcome)
{
    // Reset the state first: the callback may begin the next action or delete this object's owner.
    const Driver::Done done = std::exchange(m_doneCallback, {});
    m_timeoutTimer.stop();
    m_lifetimeToken.reset();
    if (done)
        done(outcome);
}

Driver::Done PendingAction::answerer()
{
    return whileOn([this](const Outcome &outcome) { answer(outcome); });
}

void PendingAction::answerLater(const Outcome &outcome)
{
    later([this, outcome] { answer(outcome); });
}

} // namespace clustd::drivers
