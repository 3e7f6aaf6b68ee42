#include "drivers/vip/port_watch.h"

#include "drivers/vip/listening_sockets.h"
#include "util/clock.h"
#include "util/threads.h"

#include <QPromise>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kPortPollInterval = 2s;
constexpr std::chrono::milliseconds kClosedPortPollInterval = 250ms;
constexpr Duration kRulesAgeMax = 30s;

/// Returns the addresses of which at least one must have @p port.
QStringList addressesForPort(const VipSettings &settings, const ServicePort &port)
{
    if (!port.address.isEmpty())
        return {port.address};
    QStringList addresses;
    for (const InterfaceAddress &one : settings.addresses)
        addresses += one.address.section(u'/', 0, 0);
    return addresses;
}

} // namespace

PortWatch::PortWatch(std::function<bool()> shouldListen, Duration grace, QObject *parent)
    : QObject(parent)
    , m_shouldListen(std::move(shouldListen))
    , m_grace(grace)
    , m_pollTimer(this)
    , m_runningScan(this)
{
    m_pollTimer.setSingleShot(true);
    connect(&m_pollTimer, &QTimer::timeout, this, &PortWatch::startScan);
    connect(&m_runningScan, &QFutureWatcherBase::finished, this, &PortWatch::handleScan);
}

void PortWatch::start(const VipSettings &settings)
{
    if (settings.ports == m_settings.ports && settings.addresses == m_settings.addresses)
        return;
    stop();
    m_settings = settings;
    if (settings.ports.empty())
        return;
    setState(true, {});
    m_pollTimer.start(0);
}

void PortWatch::stop()
{
    m_pollTimer.stop();
    m_runningScan.cancel();
    m_settings = {};
    m_lastScan = {};
    restartGracePeriod();
    setState(false, {});
}

PortWatch::Scan PortWatch::scanPorts(const VipSettings &settings, Scan scan, bool mayReadRules)
{
    scan.closedPorts.clear();
    std::map<bool, std::vector<ListeningSocket>> sockets; // By ServicePort::isUdp
    for (const ServicePort &port : settings.ports) {
        if (!sockets.contains(port.isUdp))
            sockets[port.isUdp] = readListeningSockets(port.isUdp);
        const QStringList addresses = addressesForPort(settings, port);
        bool isOpen = false;
        QStringList boundTo;
        for (const ListeningSocket &socket : sockets[port.isUdp]) {
            if (isOpen || socket.port != port.number)
                continue;
            boundTo += socket.address.toString();
            isOpen = std::ranges::any_of(addresses,
                [&socket](const QString &one) { return socket.receivesAt(QHostAddress(one)); });
        }
        if (isOpen)
            continue;

        if (std::exchange(mayReadRules, false)) {
            scan.rules = readForwardingRules();
            scan.rulesReadAt = clusterNow();
        }
        const auto forwardsPort = [&](const ForwardingRule &rule) {
            return std::ranges::any_of(addresses,
                [&](const QString &one) { return rule.mayForward(QHostAddress(one), port); });
        };
        if (std::ranges::any_of(scan.rules, forwardsPort))
            continue;

        boundTo.sort();
        boundTo.removeDuplicates();
        scan.closedPorts += u"port %1/%2 at %3%4"_s.arg(QString::number(port.number),
            port.protocol(), joinFirstFew(addresses, u" or "_s),
            boundTo.isEmpty() ? QString() : u" (only at %1)"_s.arg(joinFirstFew(boundTo, u", "_s)));
    }
    return scan;
}

void PortWatch::startScan()
{
    // The rules are first read shortly after the start, when most services have their sockets, and
    // again just before the alarm.
    const Instant now = clusterNow();
    const Instant readAt = m_lastScan.rulesReadAt;
    const auto isDueAfter = [&](Duration delay) {
        return m_closedSince != kNever && readAt < m_closedSince + delay
            && now >= m_closedSince + delay;
    };
    const bool mayReadRules = isDueAfter(m_grace / 10) || isDueAfter(m_grace)
        || (readAt != Instant{} && now - readAt >= kRulesAgeMax);

    // The promise is shared because ThreadPool needs a function that can be copied.
    const auto promise = std::make_shared<QPromise<Scan>>();
    promise->start();
    m_runningScan.setFuture(promise->future());
    ThreadPool::shared().start(
        [promise, settings = m_settings, previous = m_lastScan, mayReadRules] {
            promise->addResult(scanPorts(settings, previous, mayReadRules));
            promise->finish();
        });
}

void PortWatch::handleScan()
{
    if (m_runningScan.isCanceled())
        return;
    m_lastScan = m_runningScan.result();
    const bool isClosed = !m_lastScan.closedPorts.isEmpty();
    m_closedSince = isClosed && m_shouldListen() ? std::min(m_closedSince, clusterNow()) : kNever;
    const bool isOverdue
        = m_closedSince != kNever && m_lastScan.rulesReadAt >= m_closedSince + m_grace;
    // A restart of the service does not end the alarm unless it opens the ports.
    control::AlarmMessage alarm = isClosed ? m_alarm : QString();
    if (isOverdue)
        alarm = {u"nothing listens on %1, so clients cannot reach the service there"_s.arg(
                     joinFirstFew(m_lastScan.closedPorts, u", nor on "_s)),
            u"make the service listen on the virtual IP or on all addresses. If it binds "
            u"to each address when it starts, put the vip driver before it in `drivers`. "
            u"If the port is no longer used, remove it from `ports`"_s};
    m_pollTimer.start(isClosed && alarm.isEmpty() ? kClosedPortPollInterval : kPortPollInterval);
    setState(isClosed, alarm);
}

void PortWatch::setState(bool isWaiting, const control::AlarmMessage &alarm)
{
    const bool wasWaiting = std::exchange(m_isWaiting, isWaiting);
    if (std::exchange(m_alarm, alarm) != alarm)
        Q_EMIT alarmChanged(alarm);
    if (wasWaiting != isWaiting)
        Q_EMIT waitingChanged();
}

} // namespace clustd::drivers
