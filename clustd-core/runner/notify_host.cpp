#include "runner/notify_host.h"

#include "util/clock.h"
#include "util/threads.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;

NotifyHost::NotifyHost(DaemonLine &line, drivers::ProcessScope scope,
    std::function<std::optional<config::Notify>()> latestWays)
    : m_line(line)
    , m_scope(std::move(scope))
    , m_latestWays(std::move(latestWays))
{
    m_thread.setObjectName(u"notify"_s);
    connect(&line, &DaemonLine::said, this, [this](const FromDaemon &message) {
        if (const auto *order = std::get_if<Notify>(&message))
            take(order->notification);
    });
    m_pause.setSingleShot(true);
    connect(&m_pause, &QTimer::timeout, this, &NotifyHost::sendNext);
}

NotifyHost::~NotifyHost()
{
    m_thread.quit();
    m_thread.wait();
}

void NotifyHost::take(const notify::Notification &notification)
{
    m_next = notify::restrained(notification);
    if (!m_isSending && !m_pause.isActive())
        sendNext();
}

void NotifyHost::sendNext()
{
    const Instant now = clusterNow();
    const Instant earliest = m_paidUntil - (kInARow - 1) * kInterval;
    if (now < earliest) {
        m_pause.start(std::chrono::ceil<std::chrono::milliseconds>(earliest - now));
        return;
    }
    m_paidUntil = std::max(m_paidUntil, now) + kInterval;
    m_isSending = true;
    send(*std::exchange(m_next, std::nullopt));
}

void NotifyHost::send(const notify::Notification &notification)
{
    const std::optional<config::Notify> ways = m_latestWays();
    if (!ways || !ways->isSet()) {
        finish({{QString(), u"no notification channel is configured"_s, QString()}});
        return;
    }
    if (!(m_ways == *ways)) {
        m_ways = *ways;
        m_wait = {};
    }
    auto *sender = new notify::DirectSender(*ways, m_scope);
    sender->setWait(m_wait);
    connect(sender, &notify::DirectSender::askedToWait, this,
        [this](const drivers::ServerWait &wait) { m_wait = wait; });
    sender->moveToThread(&m_thread);
    connect(&m_thread, &QThread::finished, sender, &QObject::deleteLater);
    connect(sender, &notify::Sender::delivered, this,
        [this, sender](const QList<notify::Delivery> &deliveries) {
            sender->deleteLater();
            finish(deliveries);
        });
    startThread(m_thread);
    QMetaObject::invokeMethod(
        sender, [sender, notification] { sender->send(notification); }, Qt::QueuedConnection);
}

void NotifyHost::finish(const QList<notify::Delivery> &deliveries)
{
    m_isSending = false;
    if (m_next) { // Of the next daemon, which knows nothing of this one
        sendNext();
        return;
    }
    Delivered answer;
    for (const notify::Delivery &delivery : deliveries)
        answer.ways.push_back({delivery.way, delivery.why, delivery.output});
    m_line.say(answer);
}

} // namespace clustd::runner
