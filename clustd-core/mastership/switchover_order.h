#pragma once

#include "serving/control_backend.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <optional>

namespace clustd::mastership {

/// The switchover that a person asked for and waits for, one at a time: by what it is seen to have
/// succeeded or failed. Each way the reply is called once. Thread: the cluster thread.
class SwitchoverOrder
{
public:
    struct Order
    {
        serving::Reply reply;
        QString
            from; ///< The master that hands over; empty: there was none, and this machine stands
        QString to; ///< Empty: whoever is next in order
        Instant giveUpAt{};
        Term token; ///< Of the mandate that is handed over
        quint64 begun = 0; ///< Number of the last event before it
    };

    [[nodiscard]] bool isUnderWay() const { return m_order.has_value(); }
    [[nodiscard]] quint64 begun() const { return m_order ? m_order->begun : 0; }
    void begin(Order order);

    /// The hand-over is under way, and nobody waits for more.
    void finishUnseen();
    /// @p machine says that it is active, in @p term. A status of an earlier tenure is ignored,
    /// because a link that has recovered from a partition delivers its backlog late.
    void noteActive(const QString &machine, Term term);
    /// The service did not work on @p machine, which is another one.
    void noteFailure(const QString &machine, const QString &why);
    /// The master has called the move off, and will serve again (M8).
    void noteCancelled(const QString &why) { m_failure = why; }
    /// This machine is active with the mandate @p token. Where nobody has said yet why the other
    /// one is not, that is awaited for a moment.
    void noteActiveHere(Term token, Instant now);
    /// Records whether this machine is stopping its service, so that a timeout can be explained.
    void recordStopping(bool isStopping, Instant now);
    void giveUpIfDue(Instant now);
    void fail(const QString &code, const QString &why);

private:
    [[nodiscard]] QString timeoutText(Instant now) const;
    void failWithReason(const QString &code, const QString &what);

    std::optional<Order> m_order;
    QString m_failure; ///< The last one elsewhere
    bool m_isBack = false; ///< The role is here again
    std::optional<Instant> m_stopBeganAt; ///< When this machine last began to stop its service.
    std::optional<Instant> m_stopEndedAt;
};

} // namespace clustd::mastership
