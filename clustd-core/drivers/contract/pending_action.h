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
    /// Calls @p onLate after @p within, unless the action has ended by then. A later call replaces
    /// the timeout.
    void limit(Duration within, std::function<void()> onLate);
    /// Removes the timeout. The action continues.
    void lift() { m_timer.stop(); }

    /// True while the action's callback has yet to be called.
    [[nodiscard]] bool isOn() const { return bool(m_done); }
    void answer(const Outcome &outcome);
    /// Returns a callback that completes the current action, and does nothing if that action has
    /// already ended.
    [[nodiscard]] Driver::Done answerer();
    /// Completes the action from the event loop, for callers that expect an asynchronous reply.
    void answerLater(const Outcome &outcome);
    void forget() { begin({}); }

    /// Returns a weak pointer that expires when the current action ends.
    [[nodiscard]] std::weak_ptr<int> life() const { return m_life; }
    /// Wraps @p then so that it does nothing once the current action has ended.
    template <typename Then> [[nodiscard]] auto whileOn(Then then) const
    {
        return [then, life = life()](const auto &...values) {
            if (!life.expired())
                then(values...);
        };
    }

    /// Calls @p then from the event loop, unless the action has ended by then.
    template <typename Then> void later(Then then)
    {
        QMetaObject::invokeMethod(
            &m_timer, [then = whileOn(std::move(then))] { then(); }, Qt::QueuedConnection);
    }

private:
    Driver::Done m_done;
    std::shared_ptr<int> m_life; ///< Replaced for each action; see life().
    QTimer m_timer; ///< A child of the owner, so that it follows the owner to another thread.
};

} // namespace clustd::drivers
