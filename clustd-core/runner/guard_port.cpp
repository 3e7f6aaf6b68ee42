#include "runner/guard_port.h"

#include "util/clock.h"
#include "util/kill_margin.h"

#include <algorithm>
#include <utility>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {
constexpr Duration kAskIntervalMin = 100ms;
/// While nothing is active the guard has nothing to be late for, and nothing starts without its
/// answer (G1).
constexpr int kIdleTurns = 4;
constexpr int kUnansweredMax = 2;

QString textOf(guard::PlanRefusal why)
{
    switch (why) {
    case guard::PlanRefusal::NotStored:
        return u"the guard cannot store the fence plan; see its log"_s;
    case guard::PlanRefusal::NoWatchdog:
        return u"the guard cannot use the watchdog device; see its log"_s;
    case guard::PlanRefusal::TooLate:
        break;
    }
    return u"the lease is about to expire, or the guard is already fencing"_s;
}

} // namespace

GuardPort::GuardPort(guard::GuardClient client, Incarnation incarnation, Duration fence)
    : m_client(std::move(client))
    , m_notifier(m_client.fd(), QSocketNotifier::Read)
    , m_fence(fence)
    , m_askInterval(std::chrono::ceil<std::chrono::milliseconds>(std::max(fence, kAskIntervalMin)))
{
    connect(&m_notifier, &QSocketNotifier::activated, this, &GuardPort::readEvents);
    // Once each: a timer that is late keeps its rhythm, and would ask again at once.
    m_askTimer.setSingleShot(true);
    connect(&m_askTimer, &QTimer::timeout, this, &GuardPort::ask);
    m_client.sendHello(incarnation, fence);
    if (m_client.isConnected())
        m_askTimer.start(m_askInterval);
}

void GuardPort::givePlan(Term token, Instant deadline, const guard::FencePlan &plan)
{
    m_isActive = true;
    m_askTimer.start(m_askInterval);
    m_client.sendPlan(token, deadline, plan);
    armKillTimer(deadline);
    checkAlive();
}

void GuardPort::moveDeadline(Term token, Instant deadline)
{
    m_client.sendDeadline(token, deadline, m_isSuspendable);
    armKillTimer(deadline);
    checkAlive();
}

void GuardPort::saySuspended(Term token, Instant deadline)
{
    m_client.sendSuspended(token, deadline);
    armKillTimer(deadline);
    checkAlive();
}

void GuardPort::sayStopUnderWay(Term token)
{
    const Instant now = clusterNow();
    m_client.sendStopping(token, now);
    m_stopsUntil = now + m_fence / 2;
    armKillTimer(m_deadline);
    checkAlive();
}

void GuardPort::sayStopped(Term token)
{
    m_stopsUntil = {};
    m_isActive = false;
    m_killTimer.disarm();
    m_client.sendStopped(token);
    checkAlive();
}

void GuardPort::sayLeaving()
{
    m_client.sendLeaving();
}

/// A failed write is told by the next read; nothing else may ever make the pipe readable then.
void GuardPort::checkAlive()
{
    if (!m_client.isConnected() && !m_isLossTold)
        QMetaObject::invokeMethod(this, &GuardPort::readEvents, Qt::QueuedConnection);
}

/// The guard acts at D/2 before the deadline; this is for when it does not.
void GuardPort::armKillTimer(Instant deadline)
{
    const Duration margin = m_isSuspendable ? killMargin(m_fence) / 2 : m_fence / 4;
    m_deadline = deadline;
    if (!m_isLossTold)
        m_killTimer.arm(std::max(deadline - margin, m_stopsUntil) - clusterNow());
}

/// Turns are counted, not time: when this process was stopped or the machine asleep, the guard must
/// get the chance to answer first.
void GuardPort::ask()
{
    readEvents();
    if (m_isLossTold)
        return;
    m_askTimer.start(m_askInterval);
    if (m_isAsked) {
        if (++m_unanswered >= kUnansweredMax)
            setSilent(true);
        return;
    }
    m_isAsked = true;
    m_unanswered = 0;
    m_client.sendPing();
    checkAlive();
}

void GuardPort::setSilent(bool isSilent)
{
    if (isSilent == std::exchange(m_isSilent, isSilent))
        return;
    Q_EMIT silenceChanged(isSilent);
}

void GuardPort::readEvents()
{
    for (const guard::GuardMessage &message : m_client.readEvents()) {
        if (const auto *confirmed = std::get_if<guard::PlanConfirmed>(&message)) {
            Q_EMIT planHeld(confirmed->token);
        } else if (const auto *refused = std::get_if<guard::PlanRefused>(&message)) {
            Q_EMIT planRefused(textOf(refused->why));
        } else if (std::holds_alternative<guard::Pong>(message)) {
            m_isAsked = false;
            if (!m_isActive)
                m_askTimer.start(kIdleTurns * m_askInterval);
            setSilent(false);
        } else if (!m_isLossTold) {
            m_isLossTold = true;
            m_notifier.setEnabled(false);
            m_askTimer.stop();
            // Now nobody but this process stops what runs, however long that takes.
            m_killTimer.disarm();
            Q_EMIT lost();
        }
    }
}

} // namespace clustd::runner
