#pragma once

#include "drivers/contract/driver.h"

#include <QTimer>

#include <functional>
#include <memory>

namespace clustd::drivers {

/// One action that is answered later: once, within its time, and never after the next one has
/// begun.
///
/// Thread: its owner's. Owner: whoever acts, as plain member: what is still to come when that goes
/// does nothing.
class PendingAction
{
public:
    explicit PendingAction(QObject *owner);

    /// The one before is forgotten, and its @p done with it.
    void begin(Driver::Done done);
    /// Calls @p onLate after @p within, unless it is over by then. The last word counts.
    void limit(Duration within, std::function<void()> onLate);
    /// The action goes on without a limit.
    void lift() { m_timer.stop(); }

    /// Nobody has had an answer yet.
    [[nodiscard]] bool isOn() const { return bool(m_done); }
    void answer(const Outcome &outcome);
    /// For whoever carries it out: answers this one, or nothing if it is over by then.
    [[nodiscard]] Driver::Done answerer();
    /// From the event loop, as whoever asks expects it.
    void answerLater(const Outcome &outcome);
    void forget() { begin({}); }

    /// Expires once this one is over.
    [[nodiscard]] std::weak_ptr<int> life() const { return m_life; }
    /// @return @p then, which does nothing once this one is over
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
    std::shared_ptr<int> m_life; ///< Ends with each action
    QTimer m_timer; ///< A child, so that it goes to another thread with it
};

} // namespace clustd::drivers
