#include "mastership/switchover_order.h"

#include <algorithm>
#include <utility>

namespace clustd::mastership {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Events of others come later than their votes.
constexpr std::chrono::seconds kReasonWithin{1};

} // namespace

void SwitchoverOrder::begin(Order order)
{
    m_order = std::move(order);
    m_failure.clear();
    m_isBack = false;
}

void SwitchoverOrder::finishUnseen()
{
    if (const auto done = std::exchange(m_order, std::nullopt))
        done->reply(QCborMap{{u"from"_s, done->from}, {u"to"_s, done->to}});
}

void SwitchoverOrder::noteActive(const QString &machine, Term term)
{
    if (!m_order || machine == m_order->from || term <= m_order->token)
        return;
    if (!m_order->to.isEmpty() && machine != m_order->to) {
        failWithReason(u"failed"_s, u"%1 became master instead of %2"_s.arg(machine, m_order->to));
        return;
    }
    const auto done = std::exchange(m_order, std::nullopt);
    done->reply(
        QCborMap{{u"from"_s, done->from}, {u"to"_s, machine}, {u"term"_s, qint64(term.value())}});
}

void SwitchoverOrder::noteFailure(const QString &machine, const QString &why)
{
    m_failure = u"%1 failed to take over: %2"_s.arg(machine, why);
    if (m_order && m_isBack)
        giveUpIfDue(m_order->giveUpAt);
}

void SwitchoverOrder::noteActiveHere(Term token, Instant now)
{
    m_stopBeganAt.reset();
    m_stopEndedAt.reset();
    if (!m_order || m_order->token == token)
        return;
    if (m_order->from.isEmpty()) {
        const QString self = m_order->to; // The order ends in there.
        noteActive(self, token);
        return;
    }
    m_isBack = true;
    m_order->giveUpAt
        = m_failure.isEmpty() ? std::min(m_order->giveUpAt, now + kReasonWithin) : now;
    giveUpIfDue(now);
}

void SwitchoverOrder::recordStopping(bool isStopping, Instant now)
{
    if (isStopping && (!m_stopBeganAt || m_stopEndedAt)) {
        m_stopBeganAt = now;
        m_stopEndedAt.reset();
    } else if (!isStopping && m_stopBeganAt && !m_stopEndedAt) {
        m_stopEndedAt = now;
    }
}

/// Names the stop as the cause if it has taken most of the time.
QString SwitchoverOrder::timeoutText(Instant now) const
{
    QString text = u"no other machine became active in time"_s;
    if (!m_order || m_order->from.isEmpty() || !m_stopBeganAt)
        return text;
    const auto spent
        = std::chrono::round<std::chrono::seconds>(m_stopEndedAt.value_or(now) - *m_stopBeganAt);
    if (2 * spent > now - *m_stopBeganAt)
        text += u", because %1 has spent %2 s stopping the service. To shorten the downtime, "
                u"configure the service to stop sooner, or lower its driver's timeouts.stop"_s.arg(
                    m_order->from, QString::number(spent.count()));
    return text;
}

void SwitchoverOrder::giveUpIfDue(Instant now)
{
    if (!m_order || now < m_order->giveUpAt)
        return;
    if (m_isBack)
        failWithReason(
            u"failed"_s, u"no other machine took over in time, so this one is master again"_s);
    else
        failWithReason(u"timeout"_s, timeoutText(now));
}

void SwitchoverOrder::failWithReason(const QString &code, const QString &what)
{
    fail(code, m_failure.isEmpty() ? what : u"%1; %2"_s.arg(what, m_failure));
}

void SwitchoverOrder::fail(const QString &code, const QString &why)
{
    if (const auto failed = std::exchange(m_order, std::nullopt))
        failed->reply(std::unexpected(wire::ResponseError{code, why, {}}));
}

} // namespace clustd::mastership
