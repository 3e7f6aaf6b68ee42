#pragma once

#include "drivers/contract/driver.h"

#include <QTimer>

#include <functional>
#include <memory>

namespace clustd::drivers {

/// Tracks one asynchronous action. Its callback is called at most once, and never after the next
/// action has begun. The action can have a timeout.
///
/// Thread: the owner's thread. Owner: the object that performs the action, as a plain member.
/// Callbacks that arrive after its destruction do nothing.
class PendingAction
{
public:
    explicit PendingAction(QObject *owner);

    /// Begins a new action. The previous action is dropped, and its callback is not called.
    void begin(Driver::Done done);
    /// Sets a timeout for the current action, replacing any earlier timeout. If the action has not
    /// ended in time, `onLate` is called.
    void limit(Duration within, std::function<void()> onLate);
    /// Cancels the timeout of the current action. The action itself continues.
    void lift() { m_timeoutTimer.stop(); }

    /// Returns true while an action is in progress, that is, until its callback is called.
    [[nodiscard]] bool isOn() const { return bool(m_doneCallback); }
    void answer(const Outcome &outcome);
    /// Returns a callback that completes the current action, and does nothing if that action has
    /// already ended.
    [[nodiscard]] Driver::Done answerer();
    /// Completes the action from the event loop, for callers that expect an asynchronous reply.
    void answerLater(const Outcome &outcome);
    void forget() { begin({}); }

    /// Returns a weak pointer that expires when the current action ends.
    [[nodiscard]] std::weak_ptr<int> lifetimeToken() const { return m_lifetimeToken; }
    /// Wraps a callback, so that calling it does nothing once the current action has ended.
    template <typename Then> [[nodiscard]] auto whileOn(Then then) const
    {
        return [then = std::move(then), token = lifetimeToken()](const auto &...values) {
            if (!token.expired())
                then(values...);
        };
    }

    /// Queues a call of the function in the event loop. The call is skipped if the current action
    /// has ended by then.
    template <typename Then> void later(Then then)
    {
        QMetaObject::invokeMethod(
            &m_timeoutTimer, [then = whileOn(std::move(then))] { then(); }, Qt::QueuedConnection);
    }

private:
    Driver::Done m_doneCallback;
    /// A dummy object that is replaced for each action, so that weak pointers to it expire when the
    /// action ends.
    std::shared_ptr<int> m_lifetimeToken;
    /// The timer for the action's timeout. It is a QObject child of the owner, so that
    /// moveToThread() moves it too.
    QTimer m_timeoutTimer;
};

} // namespace clustd::drivers
