#include "drivers/vip/drain/drains.h"

#include "drivers/vip/drain/service_settings.h"
#include "util/event_kind.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::milliseconds kDrainPollInterval{200};
constexpr qsizetype kDrainReasonLengthMax = 300;

DriverEvent drainEvent(EventKind kind, const QString &driver, QCborMap detail)
{
    detail[u"driver"_s] = driver;
    return {QString::fromLatin1(nameOf(kind).name), detail};
}

/// The copy allows the caller to end drains while it iterates.
template <typename Map> QStringList driverNamesIn(const Map &drains)
{
    QStringList names;
    for (const auto &entry : drains)
        names += entry.first;
    return names;
}

} // namespace

Drains::Drains(const AddressesByDriver &held, ConnectionRefuser &refuser, QObject *parent)
    : QObject(parent)
    , m_held(held)
    , m_refuser(refuser)
    , m_pollTimer(this)
{
    m_pollTimer.setTimerType(Qt::PreciseTimer);
    m_pollTimer.setInterval(kDrainPollInterval);
    connect(&m_pollTimer, &QTimer::timeout, this, &Drains::poll);
}

void Drains::poll()
{
    for (const QString &driver : driverNamesIn(m_outgoing))
        pollOutgoing(driver);
    checkIncoming();
    if (m_outgoing.empty() && m_incoming.empty())
        m_pollTimer.stop();
}

void Drains::handle(const DrainMessage &message)
{
    if (message.kind == DrainMessage::Kind::Draining)
        return handleReport(message);
    if (const auto drain = m_outgoing.find(message.driver);
        drain != m_outgoing.end() && drain->second.token() == message.token) {
        if (message.kind == DrainMessage::Kind::Forwarding)
            drain->second.recordReply();
        else
            endOutgoing(message.driver, message.why.left(kDrainReasonLengthMax));
    }
    if (const auto drain = m_incoming.find(message.driver); drain != m_incoming.end()
        && drain->second.token() == message.token && message.kind == DrainMessage::Kind::Ended)
        endIncoming(message.driver, {});
}

// ---- the old master

bool Drains::beginOutgoing(const SharedAddresses &held, const ConnectionScanner &scanner,
    Duration duration, QDeadlineTimer deadline)
{
    const QString &driver = held->driver;
    OutgoingDrain &drain
        = m_outgoing.try_emplace(driver, held, scanner, m_refuser, duration).first->second;
    if (const QString why = drain.begin(deadline); !why.isEmpty()) {
        removeOutgoing(driver, drainEvent(EventKind::DrainFailed, driver, {{u"why"_s, why}}));
        return false;
    }
    Q_EMIT said(drain.message());
    Q_EMIT connectionsCounted(driver, drain.connectionCount());
    Q_EMIT said(
        drainEvent(EventKind::DrainStarted, driver, {{u"connections"_s, drain.connectionCount()}}));
    if (!m_pollTimer.isActive())
        m_pollTimer.start();
    return true;
}

void Drains::pollOutgoing(const QString &driver)
{
    OutgoingDrain &drain = m_outgoing.at(driver);
    const QString why = drain.poll();
    if (const std::vector<TcpConnection> found = drain.takeNewConnections(); !found.empty())
        Q_EMIT connectionsFound(found);
    if (!why.isEmpty() || drain.isOver())
        return endOutgoing(driver, why);
    Q_EMIT said(drain.message());
    Q_EMIT connectionsCounted(driver, drain.connectionCount());
}

/// @param why empty unless the drain has failed
void Drains::endOutgoing(const QString &driver, const QString &why)
{
    OutgoingDrain &drain = m_outgoing.at(driver);
    const Duration elapsed = drain.elapsed();
    drain.end();
    QCborMap detail{{u"reset"_s, drain.resetCount()},
        {u"duration_ms"_s, qint64(elapsed / std::chrono::milliseconds(1))}};
    if (!why.isEmpty() || drain.brokenCount() > 0)
        detail[u"why"_s] = why.isEmpty() ? kWhyBroken.toString() : why;
    if (drain.brokenCount() > 0)
        detail[u"broken"_s] = drain.brokenCount();
    if (why.isEmpty() && elapsed >= drain.duration() && drain.resetCount() > drain.brokenCount())
        detail[u"remedy"_s]
            = u"unless they are endless streams, let the service close them in time. "_s
            + serviceSettingsFor(drain.duration()).join(u". "_s);
    removeOutgoing(driver,
        drainEvent(why.isEmpty() ? EventKind::DrainEnded : EventKind::DrainFailed, driver, detail));
}

void Drains::cancelOutgoing(const QString &driver)
{
    if (m_outgoing.contains(driver))
        removeOutgoing(driver,
            drainEvent(EventKind::DrainEnded, driver,
                {{u"reset"_s, m_outgoing.at(driver).resetCount()},
                    {u"why"_s, u"this machine is master again"_s}}));
}

void Drains::abortOutgoing(const QString &why)
{
    for (const QString &driver : driverNamesIn(m_outgoing))
        endOutgoing(driver, why);
}

/// The message comes last, because a daemon that is shutting down exits after it.
void Drains::removeOutgoing(const QString &driver, const DriverEvent &event)
{
    const Term token = m_outgoing.at(driver).token();
    m_outgoing.erase(driver);
    Q_EMIT connectionsCounted(driver, std::nullopt);
    Q_EMIT said(event);
    Q_EMIT said(DrainMessage{DrainMessage::Kind::Ended, driver, token});
}

// ---- the new master

void Drains::beginIncoming(
    const HeldAddresses &held, const DrainMessage &offer, QDeadlineTimer deadline)
{
    if (const QString why = m_incoming[held.driver].begin(held, offer, deadline); !why.isEmpty())
        return endIncoming(held.driver, u"the new master cannot forward: "_s + why);
    Q_EMIT said(DrainMessage{DrainMessage::Kind::Forwarding, held.driver, offer.token});
    if (!m_pollTimer.isActive())
        m_pollTimer.start();
}

void Drains::handleReport(const DrainMessage &report)
{
    const auto drain = m_incoming.find(report.driver);
    if (drain != m_incoming.end() && drain->second.token() == report.token) {
        if (const QString why = drain->second.handleReport(report); !why.isEmpty())
            return endIncoming(report.driver, why);
        Q_EMIT said(DrainMessage{DrainMessage::Kind::Forwarding, report.driver, report.token});
    } else if (m_held.contains(report.driver)) {
        Q_EMIT said(DrainMessage{.driver = report.driver,
            .token = report.token,
            .why
            = u"the new master does not forward; it lacks the key 'drain', or has come by a failover"_s});
    }
}

void Drains::checkIncoming()
{
    for (const QString &driver : driverNamesIn(m_incoming)) {
        const auto held = m_held.find(driver);
        const bool hasStopped = held == m_held.end()
            || held->second->state == HeldAddresses::State::Removed
            || held->second->state == HeldAddresses::State::Suspended;
        const IncomingDrain &drain = m_incoming.at(driver);
        if (hasStopped)
            endIncoming(driver, u"the new master has stopped"_s);
        else if (drain.isOverdue()) // The old master may be busy with its last resets.
            endIncoming(driver, {});
        else if (drain.isOldMasterSilent())
            endIncoming(driver, u"the old master no longer answers"_s);
    }
}

/// @param why empty if the old master or the deadline has ended the drain
void Drains::endIncoming(const QString &driver, const QString &why)
{
    const Term token = m_incoming.at(driver).token();
    m_incoming.erase(driver);
    if (!why.isEmpty())
        Q_EMIT said(drainEvent(EventKind::DrainFailed, driver, {{u"why"_s, why}}));
    Q_EMIT said(DrainMessage{.driver = driver, .token = token, .why = why});
    Q_EMIT forwardingEnded(driver);
}

} // namespace clustd::drivers
