#include "drivers/contract/pending_action.h"

#include "drivers/contract/timer_limits.h"

#include <utility>

namespace clustd::drivers {

PendingAction::PendingAction(QObject *owner)
    : m_timer(owner)
{
    m_timer.setSingleShot(true);
    m_timer.setTimerType(Qt::PreciseTimer);
}

void PendingAction::begin(Driver::Done done)
{
    m_timer.stop();
    m_done = std::move(done);
    m_life = std::make_shared<int>();
}

void PendingAction::limit(Duration within, std::function<void()> onLate)
{
    m_timer.disconnect();
    m_timer.callOnTimeout(&m_timer, std::move(onLate));
    m_timer.start(timerSpan(within));
}

void PendingAction::answer(const Outcome &outcome)
{
    // Reset the state first: the callback may begin the next action or delete this object's owner.
    const Driver::Done done = std::exchange(m_done, {});
    m_timer.stop();
    m_life.reset();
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
